import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { Lab } from '../../support/labs/lab.js';
import { bootsOf, leaderLast, rebootedSince } from '../../support/platforms/hosts/reboots.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { startWebhook } from '../../support/webhook.js';

const [OLD, NEW] = ['2.7.1', '2.7.2'];
const timeout = 1_200_000;
const PATIENT = { timeout: 400_000, interval: 250 };
const POSTED_WITHIN_MS = 90_000;
/** Two checks at the default interval. */
const QUIET_MS = 65_000;
const INSTALL = 'apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq -y install --no-install-recommends';
/** What is outdated depends on the day of the run. */
const ADVICE = /PACKAGES-OLD|END-OF-SUPPORT|ENGINE-UNSAFE/;

let team: Team;
/** The service's own checkout, which shares only store and state with the workstation. */
let host: Lab;

/** Runs the service until the test ends. Returns after its first heartbeat, which leaves a whole interval to the next. */
async function startService(...options: string[]) {
  const webhook = await startWebhook();
  writeFileSync(join(host.dir, 'url'), webhook.url);
  const lines: string[] = [];
  const onLine = (line: string) => lines.push(line) && process.stdout.write(`${new Date().toISOString()} ${line}\n`);
  const words = 'heal prod --watch --drill-every 0 --webhook-file url --heartbeat-file url'.split(' ');
  const command = [...host.wrapper.slice(1), 'node_modules/.bin/quorate', ...words, ...options];
  const service = host.start('unshare', command, { onLine });
  onTestFinished(async () => {
    process.kill(service.pid, 'SIGTERM');
    expect((await service.ended).exitCode).toBe(0);
  }, PATIENT.timeout);
  await expect.poll(() => webhook.pings, PATIENT).toBeGreaterThan(0);
  const posts = () => webhook.posts.filter(({ code = '' }) => !ADVICE.test(code));
  return {
    webhook,
    posts,
    events: () => posts().map(({ event }) => event),
    log: () => lines.join('\n'),
    logs: (pattern: RegExp) => expect.poll(() => lines.join('\n'), PATIENT).toMatch(pattern),
    /** Milliseconds from the start of the fault to the first post. */
    async delayOf(fault: () => Promise<unknown>): Promise<number> {
      const began = performance.now();
      await fault();
      await expect.poll(() => posts().length, PATIENT).toBeGreaterThan(0);
      const ms = performance.now() - began;
      process.stdout.write(`posted after ${(ms / 1_000).toFixed(0)} s\n`);
      return ms;
    },
  };
}

async function operations(): Promise<string[]> {
  const { operations } = JSON.parse(await team.succeeds(team.lab, 'store log', '--json'));
  return operations.map(({ kind }: { kind: string }) => kind);
}

describe.runIf(HAS_RIG)('the service of a team with a shared store', { timeout }, () => {
  beforeAll(async () => {
    team = await Team.start('nspawn', [OLD, NEW]);
    // Still without root, but on the loopback of the webhook.
    team.lab.wrapper = ['unshare', '--user', '--map-user=65534', '--map-group=65534'];
  }, timeout);
  afterAll(() => team?.stop());

  test('has the stack of init --hosts', async () => {
    await team.onAll(`${INSTALL} nftables > /dev/null`);
    await team.init();
    await team.deploy();
    await team.share();
    host = team.clone();
  });

  test('posts a power loss of all servers within 90 s, as one incident with one end', async () => {
    const service = await startService();
    const ms = await service.delayOf(() => Promise.all(team.servers.map(({ name }) => team.rig.cutPower(name))));
    expect.soft(ms).toBeLessThan(POSTED_WITHIN_MS);
    await service.logs(/no heartbeat is sent/);
    const { pings } = service.webhook;

    for (const { name } of team.servers) await team.rig.powerOn(name);
    const codes = async () => (await team.lab.status()).problems.map(({ code }) => code);
    await expect.poll(codes, { ...PATIENT, interval: 3_000 }).toContain('QRT-SEAL-KEY-NEEDED');
    await expect.poll(() => service.webhook.pings, PATIENT).toBeGreaterThan(pings);
    expect(service.events()).toEqual(['problem']);
    const input = await team.succeeds(team.lab, 'keys decrypt', '--seal');
    const unsealed = () => team.lab.quorate(['unseal', 'prod'], { input }).then(() => team.lab.status());
    await expect.poll(unsealed, { ...PATIENT, interval: 5_000 }).toMatchObject({ healthy: true });
    await expect.poll(service.events, PATIENT).toContain('resolved');
    await delay(QUIET_MS);
    const [{ code, since } = {}] = service.posts();
    expect(service.posts()).toMatchObject(['problem', 'resolved'].map((event) => ({ event, code, since })));
  });

  test('posts within 90 s that firewalls have shut all clients out', async () => {
    const service = await startService();
    const rule = 'iif != lo meta l4proto tcp ct original proto-dst 8200 drop';
    const table = `table inet own { chain own { type filter hook input priority 0; ${rule}; }; }`;
    expect.soft(await service.delayOf(() => team.onAll(`nft '${table}'`))).toBeLessThan(POSTED_WITHIN_MS);
    await team.onAll('nft delete table inet own');
    await expect.poll(service.events, PATIENT).toContain('resolved');
    expect(service.posts()).toMatchObject(
      ['problem', 'resolved'].map((event) => ({ event, code: 'QRT-HOST-FIREWALL' })),
    );
  });

  test('posts a server that dies during a pause, and takes no lock for it afterwards', async () => {
    const [, standby] = await leaderLast(team);
    await team.succeeds(team.lab, 'pause');
    const before = await operations();
    const service = await startService('--patience', '1');
    expect.soft(await service.delayOf(() => team.rig.cutPower(standby.name))).toBeLessThan(POSTED_WITHIN_MS);
    expect(service.posts()).toMatchObject([{ message: expect.stringContaining(standby.address) }]);

    await team.succeeds(team.lab, 'resume');
    await service.logs(/no answer from \S+, so nothing is repaired/);
    expect(await operations()).toEqual(before);
    await team.rig.powerOn(standby.name);
    await team.expectHealthy();
    await expect.poll(service.events, PATIENT).toEqual(['problem', 'resolved']);
  });

  test('reboots no server during a reviewed deploy, makes the next deploy wait, and posts nothing', async () => {
    const { lab } = team;
    const [standby] = await leaderLast(team);
    await team.succeeds(lab, 'upgrade', '--to', NEW, '--no-review');
    await lab.quorate(['review', '--stack', 'prod', '--out', 'approved.json']);
    const service = await startService(...'--patience 1 --interval 3 --reboot --window 00:00-23:59'.split(' '));
    const boots = await bootsOf(team);
    // A plan holds only the lock of the shared state.
    const planned = () => lab.quorate(['diff', 'prod']).then(service.log);
    await expect.poll(planned, PATIENT).toMatch(/^prod: terraform-plan-\S+ of \S+ is in progress$/m);

    let wanted: Promise<unknown> | undefined;
    const onLine = (line: string) => {
      process.stdout.write(`${line}\n`);
      if (line.startsWith('planning prod')) wanted ??= team.run(standby, 'touch /run/reboot-required');
    };
    const deployed = await lab.quorate(['deploy', 'prod', '--approved', 'approved.json'], { onLine });
    expect(deployed.exitCode, deployed.text).toBe(0);
    expect([await wanted, await rebootedSince(team, boots)]).toEqual(['', []]);
    await service.logs(/^prod: deploy-\S+ of \S+ is in progress$/m);

    await service.logs(/^withdraw /m);
    const next = await team.quorate('deploy', '--auto-approve');
    expect(next).toMatchObject({ exitCode: 0, text: expect.stringContaining('waiting for `quorate heal`') });
    expect(await rebootedSince(team, boots)).toEqual([standby.address]);
    await team.expectHealthy();
    expect((await operations()).slice(-2)).toEqual(['deploy', 'reboot']);
    expect(service.posts()).toEqual([]);
  });

  test('starts a node that was stopped, and reports health only after it has seen it', async () => {
    const [standby] = await leaderLast(team);
    // A node that is stopping runs and does not answer, for up to 15 s. With less patience, that would be posted.
    const service = await startService(...'--patience 0.5 --interval 3'.split(' '));
    await team.run(standby, "systemctl stop 'quorate-*.service'");
    await service.logs(/^prod: applied after \d+ s$.*^prod: healthy again: replaced \w$/ms);
    expect(await team.lab.status()).toMatchObject({ healthy: true, voters: 3 });
    expect(service.posts()).toEqual([]);
  });
});
