// A team with the recommended set-up loses its operations host, and later only its store. Its cluster serves throughout.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { deployResult, NEW } from '../../e2e/servers/scenario.js';
import { exitsWith } from '../../support/labs/kit-holders.js';
import { MOUNT } from '../../support/labs/lab-access.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { initWithSetUp, SERVICE, SHARED } from '../../support/platforms/hosts/set-up.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { WITHOUT_SANDBOX } from '../../support/sandbox/without-sandbox.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { listenForWebhook } from '../../support/webhook.js';

const timeout = 1_200_000;
const keyOf = ({ hostKey }: Server) => hostKey.split(' ', 2).join(' ');
const onLine = (line: string) => void process.stdout.write(`${line}\n`);

describe.runIf(HAS_RIG)('a serving cluster with the set-up', { timeout }, () => {
  let team: Team;
  let backup: Server;
  let operations: Server;
  let webhook: Awaited<ReturnType<typeof listenForWebhook>>;
  let restore: string;
  let before: Awaited<ReturnType<typeof unchanged>>;
  const run = (line: string, code = 0) => exitsWith(code, team.lab, line.split(' '), { onLine });
  const unchanged = async () => ({
    nodes: await team.onAll('ls /var/lib/quorate-services'),
    ca: await team.succeeds(team.lab, 'exec', '--', 'sh', '-c', 'cat "$VAULT_CACERT"'),
  });
  const serviceKey = (host: Server) => team.run(host, `cut -d ' ' -f 2 /var/lib/${SERVICE}/.ssh/id_ed25519.pub`);

  /** Runs the restore under a client that must see no failure. */
  async function expectRebuilt(command: string): Promise<void> {
    const { text, client } = await team.counting(team.servers[0], async (client) => ({
      text: await run(command),
      client,
    }));
    expect(client.failures).toEqual([]);
    expect(text).toMatch(/No snapshot is restored.*the service runs.*^rebuilt the store/ms);
    expect(text).not.toMatch(/no quorum to lose|quorate adopt|The shares go to/);
    await team.expectHealthy();
    await team.expectSecret();
    expect(await unchanged()).toEqual(before);
    expect(await deployResult(team)).toBe('nothing');
    expect(await team.run(operations, `systemctl is-active ${SERVICE}`)).toBe('active');
  }

  beforeAll(async () => {
    team = await Team.start('nspawn', [NEW]);
    backup = await team.rent('backup');
    webhook = await listenForWebhook(team.rig.operator);
    await initWithSetUp(team, backup, webhook.url);
    await team.logIn(await team.deploy());
    const kits = join(team.lab.home, 'kits');
    await run(`keys export prod --to ${kits}`);
    restore = `restore prod --kit ${(await team.lab.run('sh', ['-c', `ls ${kits}/kit-*`])).stdout}`;
    before = await unchanged();
  }, timeout);
  afterAll(async () => {
    webhook?.close();
    await team?.stop();
  });

  test('is drilled, and gets a secret back, from a Mac and from a workstation without namespaces', async () => {
    const { leader } = await team.lab.status();
    await team.hire(backup);
    await team.run(team.jump, 'gpasswd --add colleague quorate-store-prod');
    const drilled = await exitsWith(0, team.colleague, ['drill', 'restore', 'prod'], { onLine });
    expect(drilled).toMatch(/the copy runs on .*needs Linux.*can be restored: canary found/s);
    expect(drilled).not.toContain(`the copy runs on ${leader}`);

    await run('snapshot take prod');
    await team.succeeds(team.lab, 'exec', '--', 'bao', 'kv', 'metadata', 'delete', `${MOUNT}/kept`);
    const { wrapper } = team.lab;
    team.lab.wrapper = [...wrapper, ...WITHOUT_SANDBOX];
    const variables = { VAULT_TOKEN: readFileSync(join(team.lab.home, '.vault-token'), 'utf8') };
    const restored = await exitsWith(0, team.lab, ['secret', 'restore', 'prod', `${MOUNT}/kept`], {
      variables,
      onLine,
    });
    team.lab.wrapper = wrapper;
    expect(restored).toContain('the copy runs on');
    await team.expectSecret();
    const left =
      "pgrep -f 'agent/tria[l].cjs|cop[y].hcl'; find /var/lib/quorate-services/*/trial-files 2>/dev/null; true";
    expect(await team.onAll(left)).toEqual(['', '', '']);
    expect((await team.lab.status()).leader).toBe(leader);
  });

  test('gets a new operations host from a kit, and keeps its nodes, its CA and its webhook', async () => {
    const oldKey = await serviceKey(team.jump);
    const admitted = async () => (await team.onAll(`cat /var/lib/${SERVICE}/.ssh/authorized_keys`)).join();
    expect(await admitted()).toContain(oldKey);
    // The jump host stays the way into the network.
    await team.run(team.jump, `systemctl disable --now ${SERVICE}; rm -rf ${SHARED} /var/lib/${SERVICE}`);
    expect((await team.lab.run('git', ['clean', '-fdxq', '-e', 'node_modules'])).exitCode).toBe(0);
    operations = await team.rent('operations');
    team.edit("'jump'", `'${operations.address}'`);
    team.edit(keyOf(team.jump), keyOf(operations));

    expect(await run(`${restore} --lost store --plan`)).toMatch(/verified: the kits open.*no node is replaced/s);
    expect(await run(`${restore} --lost store --snapshot latest --yes`, 1)).toContain('QRT-STILL-EXISTS');
    const posts = webhook.posts.length;
    await expectRebuilt(`${restore} --lost store --yes`);
    team.commit('Replace the operations host');
    expect(webhook.posts.length).toBeGreaterThan(posts);
    expect(await admitted()).toContain(await serviceKey(operations));
    expect(await admitted()).not.toContain(oldKey);
    expect(await run('keys verify prod')).toContain('the shares in use work');
  });

  test('gets a new store beside the state that has survived', async () => {
    await team.run(operations, `rm -r ${SHARED}/store`);
    await expectRebuilt(`${restore} --yes`);
  });

  test('still has current kits, and can replace a node', async () => {
    const { recovery } = JSON.parse(await team.succeeds(team.lab, 'status', '--json'));
    expect(recovery.risks).not.toContainEqual(expect.objectContaining({ id: 'no-kit' }));
    team.edit('clients: [', "clients: ['192.0.2.0/24', ");
    await team.deploy();
    await team.expectSecret();
  });
});
