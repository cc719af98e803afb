import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect } from 'vitest';
import { agentHome } from '../../../src/agent/home.js';
import { isAlive, isBindable, readLivePid } from '../../../src/lib/index.js';
import { PORTS } from '../../../src/schema/index.js';
import { RunningDeploy } from '../crash/running-deploy.js';
import { SEAL } from '../labs/engine.js';
import { freezeEngine, killAgent, killEngine, loseMachine } from '../labs/machines.js';
import { changeImage } from '../labs/other-image.js';
import { freezeByPidFile, killByPidFiles } from '../labs/processes.js';
import { until } from '../until.js';
import { blockClusterPort, HAS_DISKS, HAS_FIREWALL, OwnDisk, takeClusterPort, type Undo } from './host.js';
import type { Member, Scene } from './scene.js';
import { UNSERVED } from './unserved.js';

/** Something that goes wrong in a healthy lab. */
export interface Trouble {
  readonly name: string;
  /** False where this computer cannot make it. @default true */
  readonly possible?: boolean;
  /** Makes it, expects what status says about it, and follows that advice. */
  readonly happen: (scene: Scene) => Promise<void>;
}

export const TROUBLES: readonly Trouble[] = [
  { name: 'a data file is damaged', happen: damagedData },
  { name: 'the cluster port is taken at a start', happen: takenPort },
  { name: 'a firewall keeps the log from a node', happen: firewall, possible: HAS_FIREWALL },
  { name: 'a node is removed by hand', happen: removedNode },
  { name: 'the disk of the leader hangs', happen: hangingDisk, possible: HAS_DISKS },
  ...(SEAL === 'transit' ? [{ name: 'the tokens of the transit seal have ended', happen: endedTokens }] : []),
  { name: 'the project is moved while its machines run', happen: (scene) => movedProject(scene, false) },
  { name: 'the project is moved and the computer restarts', happen: (scene) => movedProject(scene, true) },
  { name: 'a deploy is killed while it destroys an old machine', happen: killedRepair },
  { name: 'an engine hangs', happen: hangingEngine },
  { name: 'the leader is sealed by hand', happen: sealedLeader },
  { name: 'a machine is lost', happen: lostMachine },
  ...UNSERVED,
];

const PAGE = 4_096;

/**
 * Overwrites every second page of a node's data, and waits until status says so.
 *
 * @param victim @default a random node
 */
export async function damageData(scene: Scene, victim?: Member): Promise<void> {
  const node = victim ?? (await scene.member());
  await withoutEngine(scene, node, async () => {
    const file = path.join(agentHome(scene.access.machine(node.id)).data, 'vault.db');
    const content = readFileSync(file);
    for (let at = 2 * PAGE; at + PAGE <= content.length; at += 2 * PAGE) content.fill(0, at, at + PAGE);
    writeFileSync(file, content);
  });
  await scene.told('QRT-DATA-DAMAGED', node);
  await scene.metricsShow('data', node);
}

async function damagedData(scene: Scene): Promise<void> {
  await damageData(scene);
  await scene.followStatus();
}

async function takenPort(scene: Scene): Promise<void> {
  const node = await scene.member();
  const free = await withoutEngine(scene, node, () => takeClusterPort(node.address));
  await during(free, async () => {
    await scene.told('QRT-CLUSTER-PORT', node, 'ss -ltnp');
    await scene.metricsShow('port-taken', node);
    await scene.outOfBalancer(node);
    await scene.clientsCount();
  });
}

async function firewall(scene: Scene): Promise<void> {
  const node = await scene.member('standby');
  await during(await blockClusterPort(node.address), async () => {
    await scene.told('QRT-CUT-OFF', node, 'firewall');
    await scene.metricsShow('log', node);
    await scene.outOfBalancer(node);
    await scene.clientsCount();
  });
  await scene.followStatus();
}

async function removedNode(scene: Scene): Promise<void> {
  const [leader, node] = [await scene.member('active'), await scene.member('standby')];
  await (await scene.access.admin(leader.address)).raft.removePeer(node.id);
  await scene.told('QRT-REMOVED', node);
  await scene.outOfBalancer(node);
  await scene.clientsCount();
  await scene.followStatus();
}

function hangingDisk(scene: Scene): Promise<void> {
  return onOwnDisks(scene, async (leader, disk) =>
    during(await disk.freeze(), async () => {
      await scene.clientsCount();
      await scene.told('QRT-DISK-HANGS', leader);
      await scene.metricsShow('disk', leader);
      await scene.outOfBalancer(leader);
    }),
  );
}

/** All files of a machine are on its disk, so that the file calls of its agent hang, too. */
export async function onOwnDisks(scene: Scene, work: (leader: Member, disk: OwnDisk) => Promise<void>): Promise<void> {
  const { nodes } = await scene.lab.status();
  const disks = new Map<string, OwnDisk>();
  await powerOff(scene);
  try {
    for (const { id } of nodes)
      disks.set(id, await OwnDisk.under(scene.access.machine(id), path.dirname(scene.lab.dir)));
    await scene.followStatus();
    await scene.clientsCount();
    const leader = await scene.member('active');
    await work(leader, disks.get(leader.id) as OwnDisk);
    await scene.observe('the node is back without a command', ({ healthy }) => healthy);
  } finally {
    await powerOff(scene);
    for (const disk of disks.values()) await disk.remove();
  }
  await scene.followStatus();
}

/** The seal server answers a revoked token as it answers one that has expired. */
async function endedTokens(scene: Scene): Promise<void> {
  const { access, lab } = scene;
  const machines = await access.environment.driver.list(lab.environment);
  const server = machines.find(({ role }) => role === 'seal');
  if (!server) throw new Error('the lab has no seal server');
  for (const { id } of machines) {
    const home = agentHome(access.machine(id));
    const kept = JSON.parse(readFileSync(id === server.id ? home.sealServer : home.sealToken, 'utf8'));
    const holder = (await access.plain(server.address)).withToken(kept.minter_token ?? kept.token);
    await holder.token.revokeSelf();
    await expect(holder.token.lookupSelf()).rejects.toMatchObject({ status: 403 });
  }
  await restartComputer(scene);
  await scene.followStatus();
}

async function movedProject(scene: Scene, restarts: boolean): Promise<void> {
  await scene.moveProject();
  if (restarts) await restartComputer(scene);
  await scene.followStatus();
}

/** The machine has lost its agent and its engine hangs. The end of that engine shows that its destruction has begun. */
async function killedRepair(scene: Scene): Promise<void> {
  const { access } = scene;
  const node = await scene.member('standby');
  const engine = await readLivePid(agentHome(access.machine(node.id)).enginePid);
  if (!engine) throw new Error(`${node.id} has no engine`);
  await killAgent(access, node.id);
  await freezeEngine(access, node.id, () => killDeployWhen(scene, async () => !(await isAlive(engine))));
  await expectToGo(scene, [node]);
}

/** Kills the deploy of another image when the first of the old machines has stopped. */
export async function killedRollout(scene: Scene): Promise<void> {
  const { lab, access } = scene;
  const { nodes: old } = await lab.status();
  const agents = await Promise.all(old.map(({ id }) => readLivePid(path.join(access.machine(id), 'agent.pid'))));
  changeImage(lab);
  await killDeployWhen(scene, async () =>
    (await Promise.all(agents.map((agent) => agent && isAlive(agent)))).includes(false),
  );
  await expectToGo(scene, old);
}

async function killDeployWhen({ lab }: Scene, isDestroying: () => Promise<boolean>): Promise<void> {
  const deploy = RunningDeploy.start(lab);
  const poll = async () => {
    if (deploy.outcome) throw new Error(`the deploy ended before it was killed:\n${deploy.outcome.text}`);
    return (await isDestroying()) || { not: 'yet' };
  };
  await until('an old machine is being destroyed', poll, 900_000).finally(() => deploy.kill());
}

async function expectToGo(scene: Scene, old: readonly Member[]): Promise<void> {
  await scene.followStatus();
  expect.soft(old.filter(({ id }) => existsSync(scene.access.machine(id)))).toEqual([]);
}

async function hangingEngine(scene: Scene): Promise<void> {
  const node = await scene.member();
  await freezeEngine(scene.access, node.id, async () => {
    await scene.told('QRT-UNREACHABLE', node);
    await scene.clientsCount();
    await scene.followStatus();
  });
}

async function sealedLeader(scene: Scene): Promise<void> {
  const node = await scene.member('active');
  await (await scene.access.admin(node.address)).write('sys/seal', {});
  await scene.told('QRT-SEALED', node);
  await scene.followStatus();
}

async function lostMachine(scene: Scene): Promise<void> {
  const node = await scene.member();
  await loseMachine(scene.access, node.id);
  await scene.told('QRT-DOWN', node);
  await scene.followStatus();
}

/** Kills a node's engine, and keeps its agent from starting it again until `meanwhile` is done. */
function withoutEngine<T>({ access }: Scene, { id, address }: Member, meanwhile: () => Promise<T>): Promise<T> {
  return freezeByPidFile(access.machine(id), 'agent.pid', async () => {
    await killEngine(access, id);
    // Its other threads may end later than its first one.
    await until('its port is free', async () => (await isBindable(address, [PORTS.cluster])) || { not: 'free' });
    return await meanwhile();
  });
}

async function powerOff({ access, lab }: Scene): Promise<void> {
  const { driver } = access.environment;
  await Promise.all((await driver.list(lab.environment)).map(({ id }) => driver.cutPower(id)));
}

async function restartComputer(scene: Scene): Promise<void> {
  await powerOff(scene);
  await killByPidFiles(path.join(scene.lab.store, 'balancer'), 'balancer.pid');
}

function during(undo: Undo, meanwhile: () => Promise<void>): Promise<void> {
  return meanwhile().finally(undo);
}
