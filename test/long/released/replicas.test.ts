import { rmSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { MACHINE_LAYOUT } from '../../../src/schema/index.js';
import { HAS_MACHINES } from '../../support/drivers/nspawn/has-machines.js';
import { inside } from '../../support/drivers/nspawn/inside.js';
import { Lab } from '../../support/labs/lab.js';
import { PREVIOUS_RELEASE } from '../../support/labs/old-agents.js';
import { changeImage } from '../../support/labs/other-image.js';
import { hasRelease, releasedCheckout } from '../../support/labs/released.js';
import { until } from '../../support/until.js';

const DIRECTORY = path.join(MACHINE_LAYOUT.home, 'snapshots');
const FILL = `mount -t tmpfs -o size=4k full ${DIRECTORY} && head -c 4096 /dev/zero > ${DIRECTORY}/filler`;

const stack = (environment: string) => `
  import { App, LocalBackend, TerraformStack } from 'cdktf';
  import { Engine, HaCluster, Platform, Snapshots } from '../src/constructs/index.js';
  const app = new App();
  const stack = new TerraformStack(app, '${environment}');
  new LocalBackend(stack, { path: '../../../.quorate/${environment}/terraform.tfstate' });
  new HaCluster(stack, 'vault', {
    engine: Engine.openbao('2.7.2'),
    platform: Platform.local({ machines: 'nspawn' }),
    snapshots: Snapshots.every('7d'),
    performanceMultiplier: 5,
    deletionProtection: false,
  });
  app.synth();
`;

const isPossible = HAS_MACHINES && (await hasRelease(PREVIOUS_RELEASE));

describe.runIf(isPossible)(`snapshots on the machines of ${PREVIOUS_RELEASE}`, () => {
  let lab: Lab;
  let oldest: string;
  const listed = async (): Promise<{ id: string; kind: string; machines: string[] }[]> =>
    JSON.parse((await lab.quorate(['snapshot', 'list', lab.environment, '--json'])).stdout);
  const holders = async () => (await listed()).find(({ id }) => id === oldest)?.machines.toSorted();
  const voters = async () => (await lab.status()).nodes.filter(({ voter }) => voter).map(({ id }) => id);

  beforeAll(async () => {
    lab = Lab.create({ label: 'replicas', main: stack, checkout: await releasedCheckout(PREVIOUS_RELEASE) });
    await lab.deploy();
    await until('the leader takes a snapshot', async () => (await listed()).length > 0 || { not: 'none' }, 60_000);
    oldest = (await listed())[0]?.id ?? '';
    lab.takeSources();
  });
  afterAll(() => lab?.remove());

  test('reach every new node in the next deploy, with the pre-upgrade snapshot', async () => {
    await expect.poll(holders, { interval: 2_000 }).toEqual(await voters());
    expect(await lab.status()).toMatchObject({ healthy: true });
    changeImage(lab);
    await lab.deploy();
    rmSync(path.join(lab.store, 'snapshots'), { recursive: true });
    expect(await holders()).toEqual(await voters());
    expect((await listed()).map(({ kind, machines }) => `${kind} ${machines.length}`)).toEqual([
      'upgrade 3',
      'scheduled 3',
    ]);
  });

  test('return to a node that has lost them, without the peer seal', async () => {
    const { nodes, leader } = await lab.status();
    const standby = nodes.find(({ id }) => id !== leader)?.id ?? '';
    expect(await inside(standby, `rm ${DIRECTORY}/${oldest}.*`)).toMatchObject({ code: 0 });
    await expect.poll(holders, { interval: 2_000 }).toEqual(await voters());
  });

  test('keep the old machines if the new disks are full, until a plan has said which are deleted', async () => {
    const old = await voters();
    const filled = new Map();
    const onLine = (line: string) => {
      const joiner = /\bjoin ([a-c]-\w{8})/.exec(line)?.[1];
      if (joiner && !filled.has(joiner)) filled.set(joiner, inside(joiner, FILL));
    };
    changeImage(lab);
    const stopped = await lab.tryDeploy({ onLine });
    expect(
      (await Promise.all(filled.values())).map(({ code }) => code),
      stopped.text,
    ).toEqual([0, 0, 0]);
    expect(stopped.text).toContain('QRT-SNAPSHOT-LAST-COPY');
    expect(await voters()).toEqual([...filled.keys()].toSorted());
    expect(await holders()).toEqual(old);

    const { findings } = JSON.parse(
      (await lab.quorate(['review', '--stack', lab.environment, '--format', 'json'])).stdout,
    );
    const finding = { code: 'QRV-DATA-DESTROYED', severity: 'approval', title: expect.stringContaining(oldest) };
    expect(findings).toContainEqual(expect.objectContaining(finding));
    expect(findings[0].code).toBe(finding.code);
    expect((await lab.deploy()).text).toContain(`snapshot ${oldest} is deleted if it still does not fit`);
    expect(await holders()).toBeUndefined();
    expect((await lab.deploy()).text).toContain('nothing to do');
  });
});
