import { request } from 'node:https';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { PORTS, type StatusReport } from '../../../src/schema/index.js';
import { refusal, Trouble } from '../../support/aws/trouble.js';
import { EmulatedAws } from '../../support/labs/emulated-aws.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { engineOf } from '../../support/labs/openbao.js';
import { killByPidFiles } from '../../support/labs/processes.js';
import { until as untilSoon } from '../../support/until.js';

/** Long enough for the growing delays between the starts of an engine that exits at once. */
const BACK_OFF_MS = 90_000;
const until = <T>(what: string, poll: () => Promise<T>) => untilSoon(what, poll, BACK_OFF_MS);
const FAULTS = ['unreachable', 'DisabledException', 'IncorrectKeyException'];

describe('a cluster that is unsealed by a KMS key', () => {
  let lab: Lab;
  let access: LabAccess;
  let aws: EmulatedAws;
  let kms: Trouble;
  let before: StatusReport;
  let balancer: string;

  const write = async (value: string) => await (await access.admin(balancer)).kv2(MOUNT).put('kept', { value });
  const node = ({ nodes }: StatusReport, id: string) => nodes.find((one) => one.id === id);

  beforeAll(async () => {
    aws = await EmulatedAws.start();
    kms = new Trouble(aws.url);
    const seal = `Seal.awsKms(${JSON.stringify(await aws.sealKey(await kms.listen()))})`;
    const main = (environment: string) => mainOf([{ environment }], { engine: engineOf('vault'), seal });
    lab = Lab.create({ label: 'awskms', main });
    access = new LabAccess(lab);
    await lab.deploy();
    before = await lab.status();
    balancer = await access.balancer();
    await access.prepareMount(balancer);
    await write('from the beginning');
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
    await kms.close();
    await aws.stop();
  });

  test('is created by one deploy, without a seal server', () => {
    expect(before).toMatchObject({ healthy: true, voters: 3, seal: { type: 'awskms' } });
  });

  test('unseals by itself after every engine was killed', async () => {
    for (const { id } of before.nodes) await killByPidFiles(access.machine(id), 'engine.pid');
    await expectHealthy();
  });

  test.each(FAULTS)(
    'with its key %s: running engines go on, a starting one waits, and none is initialized again',
    async (mode) => {
      // Another node for each fault: `status` reports an engine that was killed three times.
      const follower = before.nodes[FAULTS.indexOf(mode)]?.id ?? '';
      if ((await lab.status()).leader === follower) {
        const { exitCode, text } = await lab.quorate(['node', 'step-down', lab.environment]);
        expect(exitCode, text).toBe(0);
      }
      kms.mode = mode === 'unreachable' ? mode : refusal(mode);
      await killByPidFiles(access.machine(follower), 'engine.pid');
      kms.requests = 0;
      await until('the engine has asked for its key', async () => kms.requests > 1 || { not: kms.requests });

      await write(mode);
      const status = await lab.status();
      expect(status.cluster_id).toBe(before.cluster_id);
      expect(node(status, follower)?.state).not.toMatch(/active|standby|uninitialized/);
      expect(await probe(node(before, follower)?.address ?? '', '/live')).toBe(200);
      expect(await probe(node(before, follower)?.address ?? '', '/ready')).toBe(503);

      kms.mode = 'well';
      await expectHealthy();
      expect((await (await access.admin(balancer)).kv2(MOUNT).get('kept'))?.data['value']).toBe(mode);
    },
  );

  /** The same cluster on the same machines, without a deploy. */
  async function expectHealthy(): Promise<void> {
    const status = await until('the cluster is healthy', async () => {
      const observed = await lab.status();
      return observed.healthy ? observed : { not: observed.problems };
    });
    expect(status).toMatchObject({ voters: 3, cluster_id: before.cluster_id });
    expect(status.nodes.map(({ id }) => id)).toEqual(before.nodes.map(({ id }) => id));
  }
});

/** The answer of the machine's agent to a load balancer's health check, which does not verify the certificate. */
async function probe(address: string, what: string): Promise<number | undefined> {
  return await new Promise((resolve, reject) => {
    request({ host: address, port: PORTS.probe, path: what, rejectUnauthorized: false }, (answer) => {
      answer.resume();
      resolve(answer.statusCode);
    })
      .once('error', reject)
      .end();
  });
}
