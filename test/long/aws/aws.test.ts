import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { AUDIT_DEVICE } from '../../../src/engine/index.js';
import type { Permissions } from '../../../src/platforms/aws/permissions/permissions.js';
import { FIGURE, MACHINE_HOME, MACHINE_PROGRAM, MACHINE_USERS, type StatusReport } from '../../../src/schema/index.js';
import { ByHand } from '../../support/aws/by-hand.js';
import { MACHINE_KEY } from '../../support/aws/platform/metadata.js';
import { agentOf, giveOldCertificate } from '../../support/aws/platform/neglect.js';
import type { World } from '../../support/aws/platform/world.js';
import {
  CDKTF,
  changeStack,
  closeAccount,
  DEPLOYS,
  deployProd,
  type ProdAccount,
  prodAccount,
  statusOfProd,
  terraformIn,
} from '../../support/aws/prod-account.js';
import { HAS_PROVIDER } from '../../support/aws/provider.js';
import { HAS_MACHINES } from '../../support/drivers/nspawn/has-machines.js';
import { inside } from '../../support/drivers/nspawn/inside.js';
import type { Lab } from '../../support/labs/lab.js';
import { lastReportIn } from '../../support/labs/last-report.js';
import { changeImage } from '../../support/labs/other-image.js';
import { endWithSummary } from '../../support/labs/summary.js';
import { until } from '../../support/until.js';

/** These tests run with `npm run test:aws`. */
const FIRST_ZONE = 'eu-west-1a';
const NOTICED_MS = 120_000;
/** Alarms evaluate periods of one minute, and nodes publish once per period. */
const ALARMS_MS = 480_000;
const DAY_MS = 24 * 3_600_000;
const ENGINE_UNIT = 'quorate-engine.service';

describe.runIf(HAS_MACHINES && HAS_PROVIDER)('the stack prod on emulated AWS', DEPLOYS, () => {
  let account: ProdAccount;
  let lab: Lab;
  let world: World;
  let before: StatusReport;
  let permissions: Permissions;
  const balancerName = () => `vault.${lab.environment}.quorate.internal`;
  const cdktf = (...args: readonly string[]) => world.run(lab, CDKTF, args);
  const status = () => statusOfProd(account);
  const deploy = () => deployProd(account);
  /** Waits until the cluster is healthy: a new leader starts to copy snapshots only seconds after its election. */
  const well = () =>
    until(
      'nothing is wrong',
      async () => {
        const now = await status();
        return now.healthy ? now : { not: now.problems };
      },
      NOTICED_MS,
    );
  const ids = ({ nodes }: StatusReport) => nodes.map(({ id }) => id).sort();
  const instanceOf = async (id: string) => {
    const all = await world.instancesOf(lab.environment);
    return all.find(({ instance }) => instance.endsWith(id.split('-')[1] ?? id));
  };

  beforeAll(async () => {
    account = await prodAccount();
    ({ lab, world, permissions } = account);
  });
  afterAll(() => closeAccount(account));
  endWithSummary();

  /** What `quorate diff` says to somebody who may only review, and which calls he is refused. */
  const review = async () => {
    await world.actAs('reviewer', permissions.reviewer);
    const outcome = await world.quorate(lab, ['diff', lab.environment]);
    await world.actAs('deployer', permissions.deployer);
    return { ...outcome, refused: await world.refusedTo('reviewer') };
  };

  test('is planned before it is created by one deploy, by who may only review', async () => {
    const { exitCode, text, refused } = await review();
    // A new cluster always needs an approval.
    expect(exitCode, text).toBe(3);
    expect(refused).toEqual([
      'ec2:CreateLaunchTemplate',
      'ec2:CreateVpc',
      'ec2:RunInstances',
      's3:PutObject',
      'secretsmanager:GetSecretValue',
    ]);
  });

  test('is created by one deploy: image, five voters in three zones, unsealed by KMS, load balancer', async ({
    annotate,
  }) => {
    const { text, seconds } = await deploy();
    expect(text).toContain('image: create an image from it');
    await annotate(`image and five voters after ${seconds} s (aim 240)`);
    before = await well();
    expect(before).toMatchObject({ healthy: true, voters: 5, failure_tolerance: 2, seal: { type: 'awskms' } });
    expect(new Set(before.nodes.map(({ zone }) => zone)).size).toBe(3);
    expect(before.load_balancer?.targets.map(({ state }) => state)).toEqual(Array(5).fill('healthy'));
  });

  test('is created by one deploy that uses the permissions which `quorate permissions` prints', async () => {
    expect(await world.refusedTo('deployer')).toEqual([]);
    const used = new Set((await world.judgedOf('deployer')).flatMap(({ by }) => by));
    const all = permissions.deployer.flatMap(({ Statement }) => Statement.map(({ Sid }) => Sid));
    // These are for later: changes, restores, searches of the audit log, the end.
    expect(all.filter((sid) => !used.has(sid))).toEqual([
      'ChangeKeys',
      'OldImages',
      'ListSecrets',
      'Snapshots',
      'AuditLog',
      'SnapshotKey',
    ]);
  });

  test('has nothing to review after it is created by one deploy', async () => {
    const { exitCode, text } = await review();
    expect(exitCode, text).toBe(0);
    expect(text).not.toContain('aws_security_group');
  });

  test('has nothing to do at a second deploy', async ({ annotate }) => {
    const { text, seconds } = await deploy();
    expect(text).toContain('No changes');
    await annotate(`${seconds} s (aim 15)`);
    expect(ids(await well())).toEqual(ids(before));
  });

  test('replaces the SSH key of the operators without replacing a machine', async () => {
    const rotated = await world.quorate(lab, ['keys', 'ssh', lab.environment]);
    expect(rotated.exitCode, rotated.text).toBe(0);
    expect((await deploy()).text).toMatch(/No changes|0 added, 0 changed, 0 destroyed/);
    expect(ids(await well())).toEqual(ids(before));
  });

  test('engines may only unseal, agents may only write copies and metrics', async () => {
    const services = ['s3', 'sts', 'monitoring'];
    const asked = await until(
      'agents have used every service, figures a minute after their start',
      async () => {
        const seen = await world.asked();
        return services.every((service) => seen[service] !== undefined) ? seen : { not: seen };
      },
      NOTICED_MS,
    );
    expect(asked['kms']).not.toContain(MACHINE_KEY);
    expect(asked['kms']?.length).toBeGreaterThan(0);
    for (const service of services) expect(asked[service], service).toEqual([MACHINE_KEY]);
    const running = (await world.instancesOf(lab.environment)).find(({ state }) => state === 'running');
    const machine = running?.instance ?? '';
    const asks = (user: string, url: string, method = 'GET') => {
      const program = `fetch('${url}', { method: '${method}', headers: { 'x-aws-ec2-metadata-token-ttl-seconds': '60' } }).then(({ status }) => console.log(status), () => console.log('refused'))`;
      const as = `setpriv --reuid=${user} --regid=${user} --clear-groups`;
      return inside(machine, `${as} ${MACHINE_PROGRAM}/bin/node -e "${program}"`).then(({ said }) => said);
    };
    const { engine, agent } = MACHINE_USERS;
    const [metadata, permissions] = ['http://169.254.169.254/latest/api/token', 'http://127.0.0.1:8203/engine'];
    expect(await asks(agent, metadata, 'PUT')).toBe('200');
    expect(await asks(engine, metadata, 'PUT')).toBe('refused');
    expect(await asks(engine, permissions)).toBe('200');
    // The agent runs an engine of its own for recovery records.
    expect(await asks(agent, permissions)).toBe('200');
    expect(await asks('65534', permissions)).toBe('refused');
  });

  test('publishes all metrics that its alarms need', async () => {
    const wanted = Object.values(FIGURE).sort();
    await until(
      'all figures are published',
      async () => {
        const found = await world.figuresOf(lab.environment);
        return wanted.every((name) => found.includes(name)) || { not: found };
      },
      NOTICED_MS,
    );
  });

  const judged = async (lasting: boolean) => {
    const targets = (await status()).load_balancer?.targets ?? [];
    return await world.alarmsOf(lab.environment, targets.filter(({ state }) => state === 'healthy').length, lasting);
  };
  const raised = (all: Awaited<ReturnType<typeof judged>>) =>
    all.filter(({ state }) => state === 'ALARM').map(({ name }) => name);

  test('raises no alarm while healthy, and the right ones when three engines hang', async () => {
    const quiet = await until(
      'no alarm is raised by what was published',
      async () => {
        const all = await judged(false);
        const reported = all.every(({ values }) => values.slice(0, 2).every((value) => value !== undefined));
        return reported && raised(all).length === 0 ? all : { not: all };
      },
      ALARMS_MS,
    );
    expect(quiet.map(({ name }) => name).sort()).toEqual([
      'below-design',
      'below-quorum',
      'certificate',
      'no-leader',
      'sealed',
      'stale-snapshot',
    ]);
    const valuesOf = (name: string) => quiet.find((one) => one.name === name)?.values.slice(0, 2) ?? [];
    expect(valuesOf('sealed')).toEqual([0, 0]);
    expect(valuesOf('no-leader')).toContain(1);
    expect(Math.round(valuesOf('certificate')[0] ?? 0)).toBe(90);
    for (const age of valuesOf('stale-snapshot')) expect(age).toBeGreaterThan(0);

    const signal = async (name: string) => {
      for (const id of ids(before).slice(0, 3)) {
        const { code, said } = await inside(
          (await instanceOf(id))?.instance ?? '',
          `systemctl kill --signal=${name} ${ENGINE_UNIT}`,
        );
        expect(code, said).toBe(0);
      }
    };
    const [{ id: silent, address } = { id: '', address: '' }] = before.nodes.toSorted((a, b) => (a.id < b.id ? -1 : 1));
    const machine = (await instanceOf(silent))?.instance ?? '';
    await signal('STOP');
    try {
      await giveOldCertificate(
        world.environment(lab),
        await agentOf(machine),
        { machine_id: silent, address, balancer_address: balancerName() },
        10,
      );
      const all = await until(
        'the alarms are raised',
        async () => {
          const all = await judged(true);
          const wanted = ['below-design', 'below-quorum', 'certificate', 'no-leader', 'sealed'];
          return wanted.every((name) => raised(all).includes(name)) ? all : { not: all };
        },
        ALARMS_MS,
      );
      expect(Math.round(all.find(({ name }) => name === 'certificate')?.values[0] ?? 0)).toBe(10);
    } finally {
      await signal('CONT');
    }
    before = await well();
    await until(
      'the node renews its certificate by itself',
      async () => {
        const { certificate } = await (await agentOf(machine)).status();
        return Date.parse(certificate?.not_after ?? '') - Date.now() > 80 * DAY_MS || { not: certificate };
      },
      ALARMS_MS,
    );
  });

  test('starts a stopped instance, and takes back what was done to the others by hand', async () => {
    const followers = await Promise.all(
      ids(before)
        .filter((id) => id !== before.leader)
        .map(instanceOf),
    );
    const [stopped = '', exposed = '', detached = ''] = followers.map((one) => one?.instance);
    await (await ByHand.in(account)).disturbMachines({ stopped, exposed, detached });
    const { text } = await deploy();
    expect(text).toContain('has stopped');
    const after = await well();
    expect(ids(after)).toEqual(ids(before));
    expect(after.load_balancer?.targets).toHaveLength(5);
    for (const id of ids(after))
      expect(await instanceOf(id), id).toMatchObject({ state: 'running', isProtected: true });
    before = after;
  });

  test('replaces all machines for a new image, and terminates each after its audit log is shipped', async ({
    annotate,
  }) => {
    const written = new Map<string, number>();
    for (const id of ids(before)) {
      const log = `cat ${MACHINE_HOME}/${AUDIT_DEVICE.file} 2>/dev/null | wc -l`;
      written.set(id, Number((await inside((await instanceOf(id))?.instance ?? '', log)).said));
    }
    // Standbys forward requests to the leader, so only the leader is sure to have audit entries.
    expect(written.get(before.leader ?? '')).toBeGreaterThan(0);
    changeImage(lab);
    const { seconds } = await deploy();
    await annotate(`${seconds} s (aim 180)`);
    const after = await well();
    expect(after).toMatchObject({ voters: 5, cluster_id: before.cluster_id });
    expect(ids(after).filter((id) => ids(before).includes(id))).toEqual([]);
    for (const id of ids(before)) expect(await instanceOf(id), id).toMatchObject({ state: 'terminated' });
    for (const id of ids(after))
      expect(await instanceOf(id), id).toMatchObject({ state: 'running', isProtected: true });
    for (const [id, lines] of written)
      expect(await world.buckets.linesShipped(lab.environment, id), id).toBeGreaterThanOrEqual(lines);
    expect((await world.buckets.keysIn(lab.environment, 'snapshots')).some((key) => key.endsWith('.snap'))).toBe(true);
    const { canary } = await lastReportIn(world.environment(lab));
    await annotate(`${canary?.lost} acknowledged writes lost (aim 0), none for ${Math.round(canary?.gap?.ms ?? 0)} ms`);
    before = after;
  });

  test('keeps a voter that Terraform is told to replace without a convergence', async () => {
    const replace = ['-target=aws_instance.quorate_machines', '-replace=aws_instance.quorate_machines["a"]'];
    const apply = await terraformIn(account, 'apply', '-auto-approve', ...replace);
    expect(apply.exitCode).toBe(1);
    expect(apply.text).toMatch(/may not be terminated/);
    expect(await status()).toMatchObject({ voters: 5, cluster_id: before.cluster_id });
  });

  test('goes on serving without one zone, and removes no voter that EC2 does not report as gone', async () => {
    const lost = before.nodes.filter(({ zone }) => zone === FIRST_ZONE);
    await world.network.cut('10.20.0', true);
    const observed = await until(
      'the rest has a leader',
      async () => {
        const now = await status();
        const leads = now.leader !== null && !lost.some(({ id }) => id === now.leader);
        return leads && !now.healthy ? now : { not: now };
      },
      NOTICED_MS,
    );
    expect(observed).toMatchObject({ voters: 5, cluster_id: before.cluster_id });
  });

  test('has five voters again after the next deploy, once EC2 reports the machines of that zone as gone', async () => {
    const lost = before.nodes.filter(({ zone }) => zone === FIRST_ZONE).map(({ id }) => id);
    const instances = await Promise.all(lost.map(instanceOf));
    await world.lose(instances.flatMap((one) => one?.instance ?? []));
    await world.network.cut('10.20.0', false);
    await deploy();
    const after = await well();
    expect(after).toMatchObject({ voters: 5, cluster_id: before.cluster_id });
    expect(ids(after).filter((id) => lost.includes(id))).toEqual([]);
    expect(ids(after).filter((id) => ids(before).includes(id))).toHaveLength(5 - lost.length);
  });

  test('is not destroyed while it is protected', async () => {
    const destroy = await terraformIn(account, 'destroy', '-auto-approve');
    expect(destroy.exitCode).toBe(1);
    expect(destroy.text).toMatch(/QRT-PROTECTED|prevent_destroy/);
    const down = await world.quorate(lab, ['down', lab.environment, '--force']);
    expect(down.text).toContain('QRT-ELSEWHERE');
    expect(await well()).toMatchObject({ voters: 5 });
  });

  test('can be destroyed after a deploy without deletion protection, and after its copies were deleted', async ({
    annotate,
  }) => {
    changeStack(lab, 'nodes: 5,', 'nodes: 5,\n      deletionProtection: false,');
    await deploy();
    // The policies of the keys let nobody else schedule their deletion.
    await world.actAs('quorate-break-glass', [...permissions.deployer, ...permissions.break_glass]);
    const destroy = () => cdktf('destroy', lab.environment, '--auto-approve');
    const held = await destroy();
    expect(held.exitCode, held.text).toBe(1);
    expect(held.text).toMatch(/bucket .* is not empty/);
    await world.buckets.empty(lab.environment);
    const began = performance.now();
    const ended = await destroy();
    await annotate(`destroyed after ${Math.round((performance.now() - began) / 1_000)} s (aim 120)`);
    expect(ended.exitCode, ended.text).toBe(0);
    const left = (await world.instancesOf(lab.environment)).filter(({ state }) => state !== 'terminated');
    expect(left).toEqual([]);
    // The provider passes over some refusals in silence.
    for (const role of ['deployer', 'quorate-break-glass']) expect(await world.refusedTo(role), role).toEqual([]);
  });
});
