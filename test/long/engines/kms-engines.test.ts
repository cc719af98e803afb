import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { sealPlugin } from '../../support/agent/seal-plugins.js';
import { Evidence } from '../../support/crash/evidence.js';
import { EmulatedAws } from '../../support/labs/emulated-aws.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { expectMountsKept, fillMounts } from '../../support/labs/mounts-of-users.js';
import { killByPidFiles } from '../../support/labs/processes.js';
import { expectNothingLost, figuresOf, type Rollout, rollOut } from '../../support/labs/rollout.js';
import { fewestLive } from '../../support/labs/voter-watch.js';
import { until } from '../../support/until.js';

const BACK_MS = 60_000;
const OPENBAO = { ENGINE: 'openbao', PLUGIN: 'yes' };

describe('a move from Vault to OpenBao of a cluster that is unsealed by a KMS key', () => {
  let aws: EmulatedAws;
  let lab: Lab;
  let access: LabAccess;
  let rollout: Rollout;
  let steps: readonly string[];
  let cipher: string;

  beforeAll(async () => {
    aws = await EmulatedAws.start();
    const { name, file, sha256 } = await sealPlugin('awskms');
    const seal = `Seal.awsKms(${JSON.stringify(await aws.sealKey())})`;
    const plugins = JSON.stringify([{ name, path: file, sha256 }]);
    const main = (environment: string) =>
      mainOf([{ environment }], {
        engine: "process.env['ENGINE'] === 'openbao' ? Engine.openbao('2.7.2') : Engine.vault('1.21.4')",
        image: `{ plugins: process.env['PLUGIN'] ? ${plugins} : [] }`,
        seal,
      });
    lab = Lab.create({ label: 'kms', main });
    access = new LabAccess(lab);
    await lab.deploy();
    cipher = await fillMounts(await access.admin(await access.balancer()));
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
    await aws.stop();
  });

  test('is refused before anything is planned when the stack names no plugin for the key', async () => {
    const before = await lab.status();
    const refused = await lab.cdktf(['deploy', lab.environment, '--auto-approve'], {
      variables: { ENGINE: 'openbao' },
    });
    expect(refused.exitCode).not.toBe(0);
    expect(refused.text).toContain("image: { plugins: [{ name: 'awskms'");
    expect((await lab.status()).nodes.map(({ id }) => id)).toEqual(before.nodes.map(({ id }) => id));
  });

  test('is one rollout of the same cluster: one leadership move, no acknowledged write lost', async ({ annotate }) => {
    const earlier = new Evidence(lab).journal().length;
    rollout = await rollOut(lab, access, OPENBAO);
    steps = new Evidence(lab).journal().slice(earlier);
    const { before, after, report, sightings } = rollout;
    annotate(figuresOf(rollout));
    expectNothingLost(rollout);
    expect(after).toMatchObject({
      healthy: true,
      voters: 3,
      cluster_id: before.cluster_id,
      engine: { name: 'openbao', version: '2.7.2' },
      seal: { type: 'awskms' },
    });
    expect(report).toMatchObject({ failure: null, replaced: 3, canary: { lost: 0, problem: null } });
    expect(report.leaders).toHaveLength(2);
    expect(fewestLive(sightings)).toBeGreaterThanOrEqual(3);
  });

  test('begins with a copy of the data that OpenBao opens with the same key', () => {
    const [tried, joined] = ['try', 'join'].map((step) =>
      steps.findIndex((line) => line.startsWith(`started ${step}`)),
    );
    expect(tried, steps.join('\n')).toBeGreaterThanOrEqual(0);
    expect(joined, steps.join('\n')).toBeGreaterThan(tried ?? 0);
  });

  test('leaves nodes that unseal by themselves, with the data of before, and nothing to do', async () => {
    const { nodes } = rollout.after;
    for (const { id } of nodes) await killByPidFiles(access.machine(id), 'engine.pid');
    const healthy = async () => {
      const now = await lab.status();
      return now.healthy || { not: now.problems };
    };
    await until('all nodes are back', healthy, BACK_MS);
    // Asks the leader: OpenBao's standbys answer from their own state, which may lack the latest writes.
    const { leader } = await lab.status();
    await expectMountsKept(await access.admin(nodes.find(({ id }) => id === leader)?.address ?? ''), cipher);
    expect((await lab.deploy(OPENBAO)).text).toContain('nothing to do');
  });
});
