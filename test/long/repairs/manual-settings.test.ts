import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, leaderAndFollower } from '../../support/labs/lab-access.js';
import { loseMachine } from '../../support/labs/machines.js';
import { mainOf } from '../../support/labs/main-of.js';
import { engineOf } from '../../support/labs/openbao.js';
import { oneEngine } from '../../support/soak.js';

const LOCKED = 'path "*" { capabilities = ["deny"] }';

describe.each(oneEngine('vault'))('with settings of %s that were changed manually', (engine) => {
  let lab: Lab;
  let access: LabAccess;
  const admin = async () =>
    access.admin((await lab.status()).nodes.find(({ state }) => state === 'active')?.address ?? '');
  const loseStandby = async () => loseMachine(access, leaderAndFollower(await lab.status())[1]);

  beforeAll(async () => {
    const props = {
      engine: engineOf(engine),
      policies: JSON.stringify({ app: 'path "kv/*" { capabilities = ["read"] }' }),
      authMethods: "{ people: { type: 'userpass' } }",
    };
    lab = Lab.create({ label: 'manual', main: (environment) => mainOf([{ environment }], props) });
    access = new LabAccess(lab);
    await lab.deploy();
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test("heal replaces a lost node, resets autopilot, and leaves the user's policy as it is", async () => {
    const leader = await admin();
    await leader.write('sys/policies/acl/app', { policy: LOCKED });
    await loseStandby();
    await leader.autopilot.configure({
      cleanup_dead_servers: true,
      dead_server_last_contact_threshold: '10m',
      min_quorum: 5,
      last_contact_threshold: '1s',
      max_trailing_logs: 1,
      server_stabilization_time: '1h',
    });
    const { exitCode, text } = await lab.quorate(['heal', lab.environment, '--patience', '0']);
    expect(exitCode, text).toBe(0);
    expect(await lab.status()).toMatchObject({ voters: 3, failure_tolerance: 1 });
    expect(await leader.autopilot.configuration()).toMatchObject({ cleanup_dead_servers: false });
    expect(await leader.policies.get('app')).toBe(LOCKED);
  });

  test('an older Quorate corrects the policy only with --allow-older', async () => {
    const file = join(lab.store, 'cluster/spec');
    const spec = JSON.parse(readFileSync(file, 'utf8'));
    writeFileSync(file, JSON.stringify({ ...spec, deployed_by: { ...spec.deployed_by, version: '100.0.0' } }));
    const leader = await admin();
    expect((await lab.tryDeploy()).text).toContain('QRT-OLDER-QUORATE');
    expect(await leader.policies.get('app')).toBe(LOCKED);

    const { exitCode, text } = await lab.quorate(['deploy', lab.environment, '--auto-approve', '--allow-older']);

    expect(exitCode, text).toBe(0);
    expect(await leader.policies.get('app')).not.toBe(LOCKED);
  });

  test('a deploy replaces a lost node before it fails on a setting that it cannot correct', async () => {
    const leader = await admin();
    await leader.write('sys/policies/acl/app', { policy: LOCKED });
    await leader.auth.disable('people');
    await leader.auth.enable('people', { type: 'approle' });
    await loseStandby();
    expect((await lab.tryDeploy()).text).toContain('QRT-AUTH-TYPE');
    expect(await lab.status()).toMatchObject({ voters: 3, failure_tolerance: 1 });
    expect(await leader.policies.get('app')).not.toBe(LOCKED);
  });
});
