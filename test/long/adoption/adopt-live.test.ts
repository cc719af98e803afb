import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { killAtEveryStep } from '../../support/crash/killed-command.js';
import { Authority } from '../../support/engine/authority.js';
import { entryOf, whileCounting } from '../../support/labs/counting-client.js';
import { ForeignCluster, MovingClient } from '../../support/labs/foreign-cluster.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';

const CASES = [
  { name: 'openbao', version: '2.7.2' },
  { name: 'vault', version: '1.21.4' },
] as const;

describe.each(CASES)('a running cluster of $name $version that Quorate did not make', (engine) => {
  /** OpenBao's machines follow without a vote until they take the cluster over. */
  const votesLast = engine.name === 'openbao';
  let lab: Lab;
  let access: LabAccess;
  let old: ForeignCluster;
  let client: MovingClient;
  let before: unknown;
  let clusterId: string | undefined;
  let term: number;

  beforeAll(async () => {
    const QUORATE_LAB_ENGINE = `${engine.name}@${engine.version}`;
    const variables = { QUORATE_LAB_ENGINE, QUORATE_LAB_SEAL: 'shamir', QUORATE_LAB_STANDBY_OF: 'outside' };
    lab = Lab.create({ label: 'live', variables });
    access = new LabAccess(lab);
    [old] = await Promise.all([ForeignCluster.start(engine), lab.deploy()]);
    writeFileSync(path.join(lab.dir, 'ca.pem'), old.authority.pem);
    writeFileSync(path.join(lab.dir, 'other.pem'), (await Authority.create('another')).pem);
    client = new MovingClient(old.root);
    before = await old.settings();
    clusterId = (await old.root.sealStatus()).cluster_id;
    term = await termOf(old.root);
  });
  afterAll(async () => {
    await old?.stop();
    await access.close();
    await lab.remove();
  });

  const adopt = (...args: string[]) => ['adopt', lab.environment, ...args];
  const join = (ca = 'ca.pem') => adopt('--join', old.servers[0].address, '--ca-file', ca);
  const given = (token = old.token) => ({ input: old.shares.join('\n'), variables: { VAULT_TOKEN: token } });
  const termOf = async ({ autopilot }: ForeignCluster['root']) =>
    Math.max(...Object.values((await autopilot.state()).servers).map(({ last_term }) => last_term));

  test('is not changed by a wrong token, a wrong authority, or an address at which nothing answers', async () => {
    const nowhere = adopt('--join', 'https://127.98.0.255:8200', '--ca-file', 'ca.pem');
    for (const [args, token] of [
      [join(), 'hvs.wrong'],
      [join('other.pem'), old.token],
      [nowhere, old.token],
    ] as const) {
      const refused = await lab.quorate(args, given(token));
      expect(refused.exitCode).toBe(1);
      expect(refused.text).toMatch(/^QRT-ADOPT: .*\n.*Nothing was changed\.$/m);
      expect(refused.text).not.toContain(old.token);
    }
    expect(await old.settings()).toEqual(before);
  });

  if (engine.name === 'openbao')
    test('is refused until it has an audit device that any machine can open', async () => {
      const refused = await lab.quorate(join(), given());
      expect(refused.text).toMatch(/QRT-ADOPT: none of its audit devices can be opened on other machines/);
      expect(refused.text).toContain('audit "file" "anywhere" { options { file_path = "stdout" } }');
      await old.auditAnywhere();
      before = await old.settings();
    });

  test('is joined by the machines one by one, whenever the command is killed, and keeps its leader', async () => {
    const { killed } = await killAtEveryStep(lab, access, join(), given());
    // A step that is killed just after its effect is not repeated, and so is never journaled as done.
    const started = killed.filter((moment) => moment.endsWith(' started')).map((moment) => moment.split(' ')[0]);
    expect(started.join()).toMatch(
      /^record-foreign-cluster,(add-audit-device,)?(join-foreign-cluster,){3}let-take-traffic/,
    );
    const members = await old.root.raft.configuration();
    expect(members).toHaveLength(6);
    expect(members.filter(({ voter }) => voter)).toHaveLength(votesLast ? 3 : 6);
    expect((await old.root.health()).code).toBe(200);
    const deployed = await lab.cdktf(['deploy', lab.environment, '--auto-approve']);
    expect(deployed.text).toContain('QRT-JOINING');
  });

  test('is as before when the machines leave it again', async () => {
    const left = await lab.quorate(adopt('--leave'), given());
    expect(left.exitCode, left.text).toBe(0);
    expect(await old.settings()).toEqual(before);
    expect(await termOf(old.root)).toBe(term);
  });

  test('is taken over once its clients have moved: leadership moves once, and no acknowledged write is lost', async () => {
    const joined = await lab.quorate(join(), given());
    expect(joined.exitCode, joined.text).toBe(0);
    const balancer = (await access.plain(await access.balancer())).withToken(old.token);
    client.engine = balancer;
    const { outcome, killed } = await whileCounting(old.countingClient(), async (counting) => {
      counting.entry = await entryOf(access);
      return await killAtEveryStep(lab, access, adopt('--take-over'), given());
    });
    expect(outcome?.text ?? '').not.toContain(old.token);
    expect(killed).toContain('remove vault-2 done');
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, cluster_id: clusterId });
    expect(await termOf(balancer)).toBe(term + 1);
    expect(client.acknowledged.length).toBeGreaterThan(500);
    expect(await client.lost(balancer)).toEqual([]);
  });

  test('is a normal cluster afterwards: a deploy replaces nothing, and its shares are in custody', async () => {
    await old.stop();
    expect((await lab.deploy({ QUORATE_LAB_STANDBY_OF: '' })).text).not.toMatch(
      /^(create|destroy|replace) quorate_machine/m,
    );
    const verified = await lab.quorate(['keys', 'verify', lab.environment]);
    expect(verified.exitCode, verified.text).toBe(0);
    expect(await lab.status()).toMatchObject({ healthy: true });
  });
});
