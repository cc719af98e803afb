import { existsSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { EmulatedAws } from '../support/labs/emulated-aws.js';
import { Lab } from '../support/labs/lab.js';
import { LabAccess, leaderAndFollower, MOUNT } from '../support/labs/lab-access.js';
import { mainOf } from '../support/labs/main-of.js';
import { engineOf } from '../support/labs/openbao.js';
import { sharesOf } from '../support/labs/secrets.js';
import { until } from '../support/until.js';

describe('a Vault that moves from the Shamir seal to a key of KMS', () => {
  let aws: EmulatedAws;
  let lab: Lab;
  let access: LabAccess;
  let clusterId: string | null;

  const kv = async () => (await access.admin(await access.balancer())).kv2(MOUNT);
  const json = async (command: string, ...args: string[]) => {
    const { exitCode, stdout, text } = await lab.quorate([...command.split(' '), lab.environment, ...args, '--json']);
    expect(exitCode, text).toBe(0);
    return JSON.parse(stdout);
  };
  /** Restarts the engine of a standby node, and waits until it is in this state. */
  async function restartStandby(state: string): Promise<void> {
    const [, standby] = leaderAndFollower(await lab.status());
    const agent = await access.environment.agent(standby);
    const { pid } = (await agent.status()).engine;
    await agent.restart();
    await until(
      `${standby} is ${state}`,
      async () => {
        const isNew = (await agent.status()).engine.pid !== pid;
        const node = (await lab.status()).nodes.find(({ id }) => id === standby);
        return (isNew && node?.state === state) || { not: node };
      },
      60_000,
    );
  }

  beforeAll(async () => {
    aws = await EmulatedAws.start();
    const seal = `process.env['KMS'] ? Seal.awsKms(${JSON.stringify(await aws.sealKey())}) : Seal.shamir()`;
    const main = (environment: string) => mainOf([{ environment }], { engine: engineOf('vault'), seal });
    lab = Lab.create({ label: 'seals', main });
    access = new LabAccess(lab);
    await lab.deploy();
    await access.prepareMount(await access.balancer());
    await (await kv()).put('kept', { value: 'from the beginning' });
    clusterId = (await lab.status()).cluster_id;
  });
  afterAll(async () => {
    await access?.close();
    await lab?.remove();
    await aws?.stop();
  });

  test('needs three shares to unseal a restarted node', async () => {
    await restartStandby('sealed');
    const shares = (await sharesOf(access)).filter(({ name }) => /^share [123]$/.test(name));
    const given = [];
    for (const { text } of shares) given.push(await lab.quorate(['unseal', lab.environment], { input: `${text}\n` }));
    expect(given.at(-1)).toMatchObject({ exitCode: 0, text: expect.stringContaining('unsealed') });
    await expect.poll(() => lab.status(), { timeout: 60_000 }).toMatchObject({ healthy: true });
  });

  test('is migrated by a deploy, on the same machines', async () => {
    const { nodes } = await lab.status();
    await lab.deploy({ KMS: '1' });
    expect(await lab.status()).toMatchObject({
      healthy: true,
      cluster_id: clusterId,
      seal: { type: 'awskms' },
      nodes: nodes.map(({ id }) => ({ id })),
    });
    expect((await (await kv()).get('kept'))?.data).toEqual({ value: 'from the beginning' });
    expect(await json('keys status')).toMatchObject({ kind: 'recovery' });
  });

  test('then unseals a restarted node by itself', async () => {
    await restartStandby('standby');
    await expect.poll(() => lab.status(), { timeout: 60_000 }).toMatchObject({ healthy: true });
  });

  test('puts a snapshot in escrow that shares open without the key', async () => {
    const seal = { type: 'shamir', key: `shares of ${clusterId}` };
    expect(await json('snapshot escrow')).toMatchObject({ kind: 'escrow', cluster_id: clusterId, seal });
  });

  test('is operated as before when its store has moved to a bucket', async () => {
    const { bucket = '', region = '', endpoint = '', credentialsFile = '' } = await aws.bucket('environments');
    const location = [
      '--bucket',
      bucket,
      '--region',
      region,
      '--endpoint',
      endpoint,
      '--credentials-file',
      credentialsFile,
    ];
    await json('store move', ...location);
    expect(existsSync(path.join(lab.store, 'cluster/spec'))).toBe(false);
    expect(await lab.status()).toMatchObject({ healthy: true, cluster_id: clusterId });
  });
});
