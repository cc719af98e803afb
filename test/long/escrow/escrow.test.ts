import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { snapshotManifest } from '../../../src/schema/index.js';
import { EmulatedAws } from '../../support/labs/emulated-aws.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { engineOf } from '../../support/labs/openbao.js';
import { oneEngine } from '../../support/soak.js';

const CASES = [
  ...oneEngine('openbao').map((engine) => ({ engine, auto: 'transit' }) as const),
  { engine: 'vault', auto: 'awskms' } as const,
  { engine: 'vault', auto: 'peers' } as const,
  { engine: 'openbao', auto: 'static' } as const,
];
const SHAMIR = { QUORATE_LAB_SEAL: 'shamir' };

describe.each(CASES)('a snapshot in escrow, $engine sealed by $auto', ({ engine, auto }) => {
  let aws: EmulatedAws | undefined;
  let lab: Lab;
  let access: LabAccess;
  let before: Awaited<ReturnType<Lab['status']>>;
  let ordinary: string;
  let escrow: string;

  const admin = async () => await access.admin(await access.balancer());
  const take = async (what: 'take' | 'escrow') => {
    const taken = await lab.quorate(['snapshot', what, lab.environment, '--json']);
    expect(taken.exitCode, taken.text).toBe(0);
    return snapshotManifest.parse(JSON.parse(taken.stdout));
  };
  const restore = async (id: string, ...args: string[]) =>
    await lab.quorate(['restore', lab.environment, '--snapshot', id, ...args]);

  beforeAll(async () => {
    if (auto === 'awskms') aws = await EmulatedAws.start();
    const known = aws ? `Seal.awsKms(${JSON.stringify(await aws.sealKey())})` : `Seal.${auto}()`;
    const seal = `process.env['QUORATE_LAB_SEAL'] === 'shamir' ? Seal.shamir() : ${known}`;
    const main = (environment: string) => mainOf([{ environment }], { engine: engineOf(engine), seal });
    lab = Lab.create({ label: 'escrow', main });
    access = new LabAccess(lab);
    await lab.deploy();
    await access.prepareMount(await access.balancer());
    await (await admin()).kv2(MOUNT).put('kept', { value: 'from the beginning' });
    await (await admin()).policies.put('kept', 'path "kept/*" { capabilities = ["read"] }');
    before = await lab.status();
  });
  afterAll(async () => {
    await access?.close();
    await lab?.remove();
    await aws?.stop();
  });

  test('is opened by the shares in force, and the cluster serves on as it was', async () => {
    const began = performance.now();
    const taken = await take('escrow');
    console.info(`${engine}, ${auto}: in escrow after ${Math.round(performance.now() - began)} ms`);
    escrow = taken.id;
    const seal = { type: 'shamir', key: `shares of ${before.cluster_id}` };
    expect(taken).toMatchObject({ kind: 'escrow', cluster_id: before.cluster_id, seal, shares: 'initial' });
    const after = await lab.status();
    expect(after).toMatchObject({ healthy: true, leader: before.leader, seal: { type: auto } });
    expect(after.escrow).toMatchObject({ snapshot: escrow });
  });

  test('is shown with its age, and is never the latest', async () => {
    const line = `last escrow snapshot today, ${escrow}`;
    expect((await lab.quorate(['status', lab.environment])).text).toContain(line);
    expect((await lab.quorate(['snapshot', 'list', lab.environment])).text).toContain(line);
    ordinary = (await take('take')).id;
    expect((await restore('latest', '--plan')).text).toContain(`restore ${ordinary}`);
    expect(await restore(escrow)).toMatchObject({
      exitCode: 1,
      text: expect.stringMatching(/QRT-SNAPSHOT-OTHER-SEAL[\s\S]*that seal is lost permanently/),
    });
  });

  test('brings the cluster back on new machines when the seal is gone for good', async () => {
    access.cluster.logins.forget();
    const { driver } = access.environment;
    for (const { id } of await driver.list(lab.environment)) await driver.destroy(id);
    await aws?.stop();
    aws = undefined;
    const began = performance.now();
    const deployed = await lab.tryDeploy({ variables: SHAMIR });
    expect(deployed.exitCode).not.toBe(0);
    expect(deployed.text).toContain('QRT-KEYS-WITHOUT-CLUSTER');
    expect(await restore(ordinary)).toMatchObject({
      exitCode: 1,
      text: expect.stringMatching(/QRT-SNAPSHOT-OTHER-SEAL[\s\S]*or one in escrow/),
    });
    const middle = performance.now();
    const restored = await restore(escrow, '--json');
    expect(restored.exitCode, restored.text).toBe(0);
    const [deploy, rest] = [middle - began, performance.now() - middle].map((ms) => Math.round(ms / 1000));
    console.info(`${engine}, ${auto}: back from escrow, deploy ${deploy} s, restore ${rest} s`);
    const after = await lab.status();
    expect(after).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id, seal: { type: 'shamir' } });
  });

  test('the secrets are there, the shares unseal, and the next deploy has nothing to migrate', async () => {
    expect((await (await admin()).kv2(MOUNT).get('kept'))?.data).toEqual({ value: 'from the beginning' });
    expect(await (await admin()).policies.get('kept')).toContain('kept/*');
    const keys = await lab.quorate(['keys', 'status', lab.environment, '--json']);
    expect(JSON.parse(keys.stdout)).toMatchObject({ seal: 'shamir', kind: 'unseal', generation: 'initial' });
    await lab.deploy(SHAMIR);
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, seal: { type: 'shamir' } });
    expect((await lab.deploy(SHAMIR)).text).toContain('nothing to do');
    expect(await lab.quorate(['snapshot', 'escrow', lab.environment])).toMatchObject({
      exitCode: 1,
      text: expect.stringContaining('QRT-ESCROW-NEEDLESS'),
    });
    expect((await take('take')).seal.type).toBe('shamir');
  });

  test('has checksums that the engine verifies with those shares, so that a restore needs no force', async () => {
    await (await admin()).kv2(MOUNT).put('kept', { value: 'later' });
    const restored = await restore(escrow);
    expect(restored.exitCode, restored.text).toBe(0);
    access.cluster.logins.forget();
    expect((await (await admin()).kv2(MOUNT).get('kept'))?.data).toEqual({ value: 'from the beginning' });
  });
});
