import { generateKeyPairSync } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { controlGroupsOf, cutPower } from '../../src/drivers/nspawn/container.js';
import { HAS_MACHINES } from '../support/drivers/nspawn/has-machines.js';
import { inside } from '../support/drivers/nspawn/inside.js';
import { Lab } from '../support/labs/lab.js';
import { leaderAndFollower } from '../support/labs/lab-access.js';

const MEMORY_MIB = 768;
const CPUS = 2;

/** A stack on real machines, whose image has a provisioning step and needs a signature. */
const stack = (publicKey: string) => (environment: string) =>
  `
  import { App, LocalBackend, TerraformStack } from 'cdktf';
  import { Engine, HaCluster, Platform } from '../src/constructs/index.js';
  const app = new App();
  const stack = new TerraformStack(app, '${environment}');
  new LocalBackend(stack, { path: '../../../.quorate/${environment}/terraform.tfstate' });
  new HaCluster(stack, 'vault', {
    engine: Engine.openbao('2.7.2'),
    platform: Platform.local({ machines: 'nspawn', limits: { memory: ${MEMORY_MIB}, cpus: ${CPUS} } }),
    image: {
      provision: [{ name: 'a motto', script: 'echo hands off > /etc/motto' }],
      signedBy: [${JSON.stringify(publicKey)}],
    },
    deletionProtection: false,
  });
  app.synth();
`;

describe.runIf(HAS_MACHINES)('a lab on real machines, whose image has a provisioning step and has to be signed', () => {
  let lab: Lab;
  let digest: string;
  const machines = () => {
    const dir = path.join(lab.store, 'machines');
    return existsSync(dir) ? readdirSync(dir) : [];
  };

  beforeAll(() => {
    const { publicKey, privateKey } = generateKeyPairSync('ed25519', {
      publicKeyEncoding: { type: 'spki', format: 'pem' },
      privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    });
    lab = Lab.create({ label: 'image', main: stack(publicKey) });
    writeFileSync(path.join(lab.dir, 'signer.key'), privateKey, { mode: 0o600 });
  });
  afterAll(() => lab.remove());

  test('is baked without a deploy, and only once', async () => {
    const built = await lab.quorate(['image', 'build', lab.environment]);
    expect(built.exitCode, built.text).toBe(0);
    expect(built.text).toContain('image: a motto');
    digest = built.stdout.trim();
    expect(digest).toMatch(/^sha256:[0-9a-f]{64}$/);
    const again = await lab.quorate(['image', 'build', lab.environment]);
    expect(again.text).toContain('already baked');
    expect(machines()).toEqual([]);
  });

  test('is not booted before it is signed', async () => {
    const refused = await lab.tryDeploy();
    expect(refused.exitCode).not.toBe(0);
    expect(refused.text).toContain('QRT-IMAGE-UNSIGNED');
    expect(machines()).toEqual([]);
  });

  test('is booted once it is signed, with the result of its step and within its limits', async () => {
    const signed = await lab.quorate(['image', 'sign', digest, '--key', 'signer.key']);
    expect(signed.exitCode, signed.text).toBe(0);
    await lab.deploy();
    const { healthy, nodes } = await lab.status();
    expect(healthy).toBe(true);
    const [node] = nodes;
    expect(node?.image).toBe(digest);
    expect((await inside(node?.id ?? '', 'cat /etc/motto')).said).toBe('hands off');
    const limit = (...files: readonly string[]) =>
      controlGroupsOf(node?.id ?? '')
        .flatMap((group) => files.map((file) => path.join(group, file)))
        .filter((file) => existsSync(file))
        .map((file) => Number.parseInt(readFileSync(file, 'utf8'), 10));
    // The files of control groups version 1 and 2. CPU limits are microseconds per tenth of a second.
    expect(limit('memory.limit_in_bytes', 'memory.max')).toEqual([MEMORY_MIB * 1024 ** 2]);
    expect(limit('cpu.cfs_quota_us', 'cpu.max')).toEqual([CPUS * 100_000]);
    expect((await lab.deploy()).text).toContain('nothing to do');
  });

  const succeeds = async (...args: string[]) => {
    const { exitCode, stdout, text } = await lab.quorate(args);
    expect(exitCode, text).toBe(0);
    return stdout;
  };

  test('keeps the image, intact, as long as machines use it', async () => {
    await succeeds('image', 'prune');
    await succeeds('image', 'verify');
    expect(await succeeds('image', 'list')).toMatch(new RegExp(`${digest.slice(0, 19)}.* intact .*${lab.environment}`));
    expect(JSON.parse(await succeeds('image', 'inspect', digest))).toMatchObject({ engine: { name: 'openbao' } });
  });

  test('is reached with a new SSH key', async () => {
    const key = () => readFileSync(path.join(lab.store, 'working/ssh/operator'), 'utf8');
    const old = key();
    await succeeds('keys', 'ssh', lab.environment);
    expect(key()).not.toBe(old);
    expect(await lab.status()).toMatchObject({ healthy: true });
  });

  test.each(['failover', 'partition', 'reboot'])('loses no write in a %s drill', async (drill) => {
    const seen = JSON.parse(await succeeds('drill', drill, lab.environment, '--json'));
    expect(seen.struck).toContain(seen.leader_before);
    expect(seen.writes).toMatchObject({ lost: 0, problem: null });
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3 });
  });

  test('is healthy after `drill heal`', async () => {
    const [, standby] = leaderAndFollower(await lab.status());
    await cutPower(standby);
    await succeeds('drill', 'heal', lab.environment);
    await expect
      .poll(() => lab.status(), { timeout: 120_000, interval: 1_000 })
      .toMatchObject({ healthy: true, voters: 3 });
  });
});
