import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { killAtEveryStep } from '../../support/crash/killed-command.js';
import { whileCounting } from '../../support/labs/counting-client.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, leaderAndFollower, MOUNT } from '../../support/labs/lab-access.js';
import { killMachine } from '../../support/labs/machines.js';
import { ENGINES, labOf } from '../../support/labs/openbao.js';
import { reads } from '../../support/labs/reads.js';
import { oneEngine } from '../../support/soak.js';
import { until } from '../../support/until.js';

vi.setConfig({ testTimeout: 900_000, hookTimeout: 600_000 });

/** Five nodes for the tests that remove a live voter. */
const CLUSTERS = [...ENGINES.map((engine) => [engine, 3] as const), ['vault', 5] as const];

/**
 * Commands whose only argument is the environment, in an order in which none breaks the next one. Those that involve
 * neither Raft, the seal nor a restore have one engine.
 */
const SIMPLE = [
  ['keys rotate', ENGINES],
  ['keys rekey', ENGINES],
  ['keys verify', ENGINES],
  ['keys ssh', oneEngine('vault')],
  ['certs renew', oneEngine('vault')],
  ['certs rollover', oneEngine('openbao')],
  ['certs rollover', oneEngine('openbao')],
  ['snapshot take', ENGINES],
  ['snapshot prune', oneEngine('vault')],
  ['configure', oneEngine('vault')],
  ['node step-down', ENGINES],
  ['drill restore', ENGINES],
] as const;

describe.each(CLUSTERS)('commands on %s with %i nodes, killed at every step', (engine, nodes) => {
  let lab: Lab;
  let access: LabAccess;
  let before: Awaited<ReturnType<Lab['status']>>;

  const admin = async () => await access.admin(await access.balancer());
  const killed = async (...args: string[]) => {
    const run = await killAtEveryStep(lab, access, args);
    // The authorities may have changed.
    await access.close();
    access = new LabAccess(lab);
    console.info(`${args.slice(0, 2).join(' ')}: killed ${run.killed.length} times: ${run.killed.join(', ')}`);
    return { ...run, result: run.outcome && JSON.parse(run.outcome.stdout) };
  };
  /** Expects that no data was lost, that the cluster is healthy, and that every node takes writes. */
  const isWhole = async () => {
    expect(await lab.status()).toMatchObject({ healthy: true, voters: nodes, cluster_id: before.cluster_id });
    await reads(await admin(), 'kept', 'from the beginning');
    for (const { id, address } of (await lab.status()).nodes) {
      const write = async () => (await access.admin(address)).kv2(MOUNT).put(`through/${id}`, { value: id });
      await until(`a write through ${id}`, () => write().catch((error: unknown) => ({ not: error })));
    }
  };

  beforeAll(async () => {
    lab = Lab.create({ label: 'killed', ...labOf(engine), variables: { QUORATE_LAB_NODES: String(nodes) } });
    access = new LabAccess(lab);
    await lab.deploy();
    await access.prepareMount(await access.balancer());
    await (await admin()).kv2(MOUNT).put('kept', { value: 'from the beginning' });
    before = await lab.status();
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  const commands = SIMPLE.filter(([, engines]) => engines.includes(engine)).map(([command]) => command);
  if (nodes === 3)
    test.each(commands)('%s is completed', async (command) => {
      const run = () => killed(...command.split(' '), lab.environment, '--json');
      await (command === 'node step-down' ? whileCounting(access, run) : run());
      await isWhole();
    });

  if (nodes === 5)
    test('rejoin removes the node and joins it again', async () => {
      const [, follower] = leaderAndFollower(before);
      const { result, killed: moments } = await killed('node', 'rejoin', lab.environment, follower, '--json');
      const steps = [`remove ${follower} started`, `wipe ${follower} started`, `let-join ${follower} done`];
      expect(moments).toEqual(expect.arrayContaining(steps));
      if (result) expect(result).toMatchObject({ node: follower, voters: expect.arrayContaining([follower]) });
      await isWhole();
    });

  if (nodes === 5)
    test('remove removes a dead node, and a deploy replaces it', async () => {
      const [, follower] = leaderAndFollower(await lab.status());
      await killMachine(access, follower);
      const { result } = await killed('node', 'remove', lab.environment, follower, '--lost', '--json');
      if (result) expect(result).toMatchObject({ removed: follower, quorum: 3, tolerance: 1 });
      await lab.deploy();
      await isWhole();
    });

  if (nodes === 3)
    test('restore goes on with the snapshot that it began with, although `latest` is another one by then', async () => {
      const taken = await lab.quorate(['snapshot', 'take', lab.environment, '--json']);
      const { id } = JSON.parse(taken.stdout);
      await (await admin()).kv2(MOUNT).put('later', { value: 'written after the snapshot' });
      const { result } = await killed('restore', lab.environment, '--snapshot', 'latest', '--json');
      if (result) expect(result).toMatchObject({ snapshot: id });
      expect(await (await admin()).kv2(MOUNT).get('later')).toBeNull();
      await isWhole();
    });

  if (nodes === 3)
    test('recover start enters recovery mode, and recover finish leaves it', async () => {
      const [, node] = leaderAndFollower(await lab.status());
      await killed('recover', 'start', lab.environment, node, '--yes', '--json');
      const { killed: moments } = await killed('recover', 'finish', lab.environment, '--json');
      expect(moments).toEqual(expect.arrayContaining(['end-recovery started', 'let-others-join done']));
      await isWhole();
    });

  if (nodes === 3)
    test('recover quorum goes on with the same survivor', async () => {
      const [leader, follower] = leaderAndFollower(await lab.status());
      const survivor = before.nodes.find(({ id }) => id !== leader && id !== follower)?.id;
      for (const id of [leader, follower]) await killMachine(access, id);
      access.cluster.logins.forget();
      const accepted = ['--yes', '--accept-loss', '--json', '--lost', leader, follower];
      const { result, killed: moments } = await killed('recover', 'quorum', lab.environment, ...accepted);
      // If it is killed just after its effect, this step is not repeated, and so is never journaled as done.
      expect(moments.at(-1)).toMatch(/^forget-lost (started|done)$/);
      if (result) expect(result).toMatchObject({ node: survivor, lost: [leader, follower] });
      await lab.deploy();
      await isWhole();
    });

  if (nodes === 3)
    test('after the loss of all machines, a restore does not start again once it serves', async () => {
      const { cluster_id } = await lab.status();
      const taken = await lab.quorate(['snapshot', 'take', lab.environment, '--json']);
      const { id } = JSON.parse(taken.stdout);
      for (const { id: node } of (await lab.status()).nodes) {
        await killMachine(access, node);
        await access.environment.driver.destroy(node);
      }
      access.cluster.logins.forget();
      await lab.tryDeploy();
      const { result, killed: moments } = await killed('restore', lab.environment, '--snapshot', 'latest', '--json');
      expect(moments).toContain('let-others-join done');
      if (result) expect(result).toMatchObject({ snapshot: id, safety_snapshot: null, cluster_id });
      await lab.deploy();
      await isWhole();
    });
});
