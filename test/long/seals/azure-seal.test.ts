import { existsSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { testEngine } from '../../support/engine/test-engine.js';
import { whileCounting } from '../../support/labs/counting-client.js';
import { EmulatedAzure } from '../../support/labs/emulated-azure.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { killByPidFiles } from '../../support/labs/processes.js';
import { leaks, textsBelow } from '../../support/labs/secrets.js';
import { until } from '../../support/until.js';

const [FIRST, SECOND] = ['first~Secret.of-the-application', 'second~Secret.of-the-application'];

describe('a cluster that is unsealed by a key of Azure Key Vault, which it reaches through a proxy', () => {
  let azure: EmulatedAzure;
  let lab: Lab;
  let access: LabAccess;
  const printed: string[] = [];

  const store = async (id: string, secret: string) => {
    azure.secrets.add(secret);
    const args = ['keys', 'credentials', lab.environment, '--id', id];
    const { exitCode, text } = await lab.quorate(args, { input: `${secret}\n` });
    expect(exitCode, text).toBe(0);
    printed.push(text);
  };
  const restarted = async () => {
    const { unwrapped } = azure;
    const { nodes } = await lab.status();
    for (const { id } of nodes) await killByPidFiles(access.machine(id), 'engine.pid');
    const healthy = async () => {
      const now = await lab.status();
      return now.healthy ? now : { not: now.problems };
    };
    const status = await until('all nodes are back', healthy, 60_000);
    expect(azure.unwrapped).toBeGreaterThanOrEqual(unwrapped + nodes.length);
    return status;
  };

  beforeAll(async () => {
    azure = await EmulatedAzure.start();
    const engine = azure.engine('vault', '1.21.4', await testEngine());
    const key = JSON.stringify(azure.sealKey);
    const main = (environment: string) =>
      mainOf([{ environment }], {
        engine: `Engine.file(${JSON.stringify(engine)})`,
        proxy: JSON.stringify({ url: azure.proxy }),
        seal: `Seal.azureKeyVault({ ...${key}, credentialsId: process.env['SEAL_CREDENTIALS'] ?? '1' })`,
      });
    lab = Lab.create({ label: 'azure', main });
    access = new LabAccess(lab);
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
    azure.stop();
  });

  test('is not begun before the credentials are stored', async () => {
    const { exitCode, text } = await lab.cdktf(['deploy', lab.environment, '--auto-approve']);
    expect(exitCode).not.toBe(0);
    expect(text).toContain('QRT-SEAL-CREDENTIALS');
    expect(existsSync(path.join(lab.store, 'machines'))).toBe(false);
  });

  test('has three voters after a deploy, and opens again when every engine was killed', async () => {
    await store('1', FIRST);
    printed.push((await lab.deploy()).text);
    expect(await restarted()).toMatchObject({ voters: 3, seal: { type: 'azurekeyvault' } });
  });

  test('gets another client secret by a deploy, on the same machines', async () => {
    const before = await lab.status();
    await store('2', SECOND);
    printed.push((await whileCounting(access, () => lab.deploy({ SEAL_CREDENTIALS: '2' }))).text);
    azure.secrets.delete(FIRST);
    const after = await restarted();
    expect(after.nodes.map(({ id }) => id).sort()).toEqual(before.nodes.map(({ id }) => id).sort());
  });

  test('has its credentials nowhere but in the store and on its nodes, and reaches nothing but its key', async () => {
    const secrets = [FIRST, SECOND].map((text) => ({ name: text.slice(0, 6), text }));
    const locations = await textsBelow(path.dirname(lab.dir));
    expect(locations.map(([file]) => file).join('\n')).toMatch(/terraform\.tfstate$/m);
    expect(leaks(secrets, [...locations, ['output', printed.join('\n')]])).toEqual([]);
    expect([...azure.strangers]).toEqual([]);
  });
});
