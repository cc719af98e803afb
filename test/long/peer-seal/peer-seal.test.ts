import { readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { readPeerSeal } from '../../../src/cluster/index.js';
import { MACHINE_KEYS } from '../../../src/schema/index.js';
import { inside } from '../../support/drivers/nspawn/inside.js';
import { whileCounting } from '../../support/labs/counting-client.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, leaderAndFollower, MOUNT } from '../../support/labs/lab-access.js';
import { killMachine } from '../../support/labs/machines.js';
import { mainOf } from '../../support/labs/main-of.js';
import { ENGINES, engineOf } from '../../support/labs/openbao.js';
import { changeImage } from '../../support/labs/other-image.js';
import { filesWith, keyTexts, sharesBelow } from '../../support/labs/peer-seal.js';
import { REAL } from '../../support/labs/platform.js';
import { until } from '../../support/until.js';

const BACK_MS = 120_000;
/** Other limits replace real machines without a second bake. */
const PLATFORM = REAL
  ? "Platform.local({ machines: 'nspawn', limits: { memory: Number(process.env['MEMORY']), cpus: 1 } })"
  : 'Platform.local()';

describe.each(ENGINES)('a peer seal of %s', (engine) => {
  let lab: Lab;
  let access: LabAccess;
  let firstSnapshot = '';
  let memory = '1024';
  /** Everything that commands have printed. */
  const printed: string[] = [];

  const quorate = async (args: readonly string[], input = '') => {
    const outcome = await lab.quorate(args, { input });
    printed.push(outcome.text);
    return outcome;
  };
  const succeeds = async (...args: string[]) => {
    const outcome = await quorate(args);
    expect(outcome.exitCode, outcome.text).toBe(0);
    return outcome;
  };
  const deploy = async () => {
    const { text } = await lab.deploy({ MEMORY: memory });
    printed.push(text);
    access.cluster.logins.forget();
    return text;
  };
  const secrets = async () => (await access.admin(await access.balancer())).kv2(MOUNT);
  const ids = async () => (await lab.status()).nodes.map(({ id }) => id);
  const statusOf = async (id: string) => await (await access.environment.agent(id)).status();
  const switchOn = async (id: string) => await (await access.environment.platformClient()).faults.start(id);
  const record = () => readPeerSeal(access.environment.store);
  const whole = async () => {
    const isWhole = async () => {
      const now = await lab.status();
      return now.healthy || { not: now.problems };
    };
    await until('all nodes are back', isWhole, BACK_MS);
    access.cluster.logins.forget();
    expect((await (await secrets()).get('kept'))?.data).toEqual({ value: 'from the beginning' });
  };
  const cutAllPower = async () => {
    const all = await ids();
    await Promise.all(all.map((id) => killMachine(access, id)));
    await Promise.all(all.map(switchOn));
    for (const id of all) expect((await statusOf(id)).peer_seal).toMatchObject({ has_keys: false });
  };

  beforeAll(async () => {
    const props = { engine: engineOf(engine), seal: 'Seal.peers()' };
    const main = (environment: string) => mainOf([{ environment }], props).replace('Platform.local()', PLATFORM);
    lab = Lab.create({ label: 'peers', main });
    access = new LabAccess(lab);
    await deploy();
    await access.prepareMount(await access.balancer());
    await (await secrets()).put('kept', { value: 'from the beginning' });
    await succeeds('snapshot', 'take', lab.environment);
    firstSnapshot = (await access.environment.snapshots.list())[0]?.id ?? '';
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test('is split for its holders before the cluster is bootstrapped, and needs no other machine', async () => {
    expect(printed[0]).toMatch(/the key of the seal is split into 5 shares[\s\S]*initialize a-/);
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, seal: { type: 'peers' } });
    expect(await (await access.environment.platformClient()).machines()).toHaveLength(3);
    const { type } = await (await access.plain(await access.balancer())).sealStatus();
    expect(type).toBe(engine === 'vault' ? 'transit' : 'static');
    expect(await deploy()).toContain('nothing to do');
  });

  if (REAL)
    test('lies in a ramfs, and only the engine reaches the transit server', async () => {
      const [id = ''] = await ids();
      expect((await inside(id, `stat -f -c %T ${MACHINE_KEYS}`)).said.trim()).toBe('ramfs');
      expect((await inside(id, `cat ${MACHINE_KEYS}/keys.json`)).said).toContain((await keyTexts(access)).derived[0]);
      expect((await inside(id, "bash -c ': < /dev/tcp/127.0.0.1/8207'")).said).toContain('refused');
    });

  test('comes back by itself to a node that lost its power, and to two, which have no leader', async () => {
    const [leader, follower] = leaderAndFollower(await lab.status());
    for (const off of [[follower], [leader, follower]]) {
      await Promise.all(off.map((id) => killMachine(access, id)));
      await Promise.all(off.map(switchOn));
      await whole();
    }
  });

  test('restarts no engine while no other member has the key', async () => {
    const [last = '', ...others] = await ids();
    await Promise.all(others.map((id) => killMachine(access, id)));
    const { pid } = (await statusOf(last)).engine;
    const restart = (await access.environment.agent(last)).restart();
    await expect(restart).rejects.toMatchObject({ code: 'QRT-SEAL-KEY-ALONE' });
    expect((await statusOf(last)).engine.pid).toBe(pid);
    await Promise.all(others.map(switchOn));
    await whole();
  });

  test('is rotated by a replacement of all machines, while a client counts', async () => {
    const before = await ids();
    if (REAL) memory = '1100';
    else changeImage(lab);
    expect(await whileCounting(access, deploy)).toContain('rotate the key of the seal');
    const after = await ids();
    expect(after.filter((id) => before.includes(id))).toEqual([]);
    expect(await record()).toMatchObject({ generation: 2, previous: 1, exposed: false });
    expect((await record()).members.map(({ id }) => id).sort()).toEqual(after.sort());
    await whole();
  });

  test('is not given to a removed node that still has its certificate, and is rotated again', async () => {
    const [, removed] = leaderAndFollower(await lab.status());
    await killMachine(access, removed);
    const isDown = async () => {
      const { nodes } = await lab.status();
      return nodes.some(({ id, state }) => id === removed && state === 'down') || { not: nodes };
    };
    await until('the node is down', isDown, BACK_MS);
    await succeeds('node', 'remove', lab.environment, removed);
    await switchOn(removed);
    const log = async () =>
      REAL
        ? (await inside(removed, 'journalctl -b -u quorate-agent')).said
        : readFileSync(path.join(access.machine(removed), 'logs/agent.log'), 'utf8');
    await until(
      'it is refused',
      async () => /is not a member of the cluster/.test(await log()) || { not: await log() },
      BACK_MS,
    );
    expect((await statusOf(removed)).peer_seal).toMatchObject({ has_keys: false });
    expect((await quorate(['unseal', lab.environment, '--node', removed])).text).toContain('QRT-NOT-A-MEMBER');
    expect((await succeeds('keys', 'status', lab.environment)).text).toContain('the next deploy rotates it');
    // Without keys its agent starts no engine that `killMachine` could kill.
    await access.environment.driver.cutPower(removed);
    await access.environment.driver.destroy(removed);
    await deploy();
    expect(await record()).toMatchObject({ generation: 3, previous: 2, exposed: false });
    await whole();
  });

  test('lets a node join whose log begins with a key that no node has any more', async () => {
    const [, follower] = leaderAndFollower(await lab.status());
    await (await access.environment.agent(follower)).wipe();
    expect(await deploy()).toContain(`join ${follower}`);
    await whole();
  });

  test('comes back from the store after a power cut of everything', async () => {
    await cutAllPower();
    const [cause] = (await lab.status()).problems;
    expect(cause).toMatchObject({ code: 'QRT-SEAL-KEY-NEEDED', fix: expect.stringContaining('quorate unseal') });
    expect((await succeeds('unseal', lab.environment)).stdout.match(/ unsealed/g)).toHaveLength(3);
    await whole();
  });

  test('opens a snapshot from before both rotations, in a copy and in the cluster', async () => {
    await (await secrets()).remove('kept');
    await succeeds('secret', 'restore', lab.environment, `${MOUNT}/kept`, '--snapshot', firstSnapshot);
    await whole();
    await (await secrets()).put('later', { value: 'not in the snapshot' });
    await succeeds('restore', lab.environment, '--snapshot', firstSnapshot);
    await whole();
    expect(await (await secrets()).get('later')).toBeFalsy();
    expect(await record()).toMatchObject({ previous: 1 });
  });

  test('comes back from the shares of its holders when the store has lost it, and not from recovery shares', async () => {
    await succeeds('keys', 'export', lab.environment, '--to', 'shares');
    const { recovery, seal } = await sharesBelow(path.join(lab.dir, 'shares'), access.environment.working);
    rmSync(path.join(lab.store, 'working/keys', `peers-${(await record()).fingerprint}`));
    await cutAllPower();
    for (const wrong of [recovery.slice(0, 3), seal.slice(0, 2)]) {
      const { exitCode, text } = await quorate(['unseal', lab.environment], wrong.join('\n'));
      expect([exitCode, text]).toEqual([1, expect.stringContaining('QRT-WRONG-SHARE')]);
    }
    const { exitCode, text } = await quorate(['unseal', lab.environment, '--shares'], seal.slice(2).join('\n'));
    expect([exitCode, text]).toEqual([0, expect.stringContaining('is in the store again')]);
    await whole();
  });

  test('is on no disk of a machine, in no state, plan, log or output', async () => {
    const { master, derived } = await keyTexts(access);
    const { fingerprint } = await record();
    expect(await filesWith(lab.dir, [...master, ...derived])).toEqual([
      `./.quorate/${lab.environment}/working/keys/peers-${fingerprint}`,
    ]);
    // The search reaches the machines' data, where the id of the key is.
    expect(await filesWith(lab.dir, [fingerprint])).toContainEqual(expect.stringContaining('data/vault.db'));
    expect([...master, ...derived].filter((key) => printed.join().includes(key))).toEqual([]);
  });
});
