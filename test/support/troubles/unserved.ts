// Troubles in which every machine runs, and clients are not served all the same.
import { EventEmitter, once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect } from 'vitest';
import { agentHome } from '../../../src/agent/home.js';
import { identityOf, membersOf, readSpec } from '../../../src/cluster/index.js';
import { bundle, FileSigner } from '../../../src/custody/index.js';
import { AUDIT_DEVICE } from '../../../src/engine/index.js';
import { readLivePid } from '../../../src/lib/index.js';
import { deployersBelow, isProvider, signal } from '../crash/process-tree.js';
import { ENGINE } from '../labs/engine.js';
import { MOUNT } from '../labs/lab-access.js';
import { loseMachine } from '../labs/machines.js';
import { fewestLive, VoterWatch } from '../labs/voter-watch.js';
import { until } from '../until.js';
import { blockClusterPort, fullVolume, HAS_FIREWALL, HAS_VOLUMES } from './host.js';
import type { Member, Scene } from './scene.js';
import type { Trouble } from './troubles.js';

export const UNSERVED: readonly Trouble[] = [
  { name: "the volume of the leader's audit log is full", happen: fullAuditVolume, possible: HAS_VOLUMES },
  { name: 'somebody else rotates or deletes the audit log', happen: foreignRotation },
  // Only Vault takes audit devices through its API, and only OpenBao seals namespaces.
  ENGINE.name === 'vault'
    ? { name: 'an audit socket blocks', happen: blockedSocket }
    : { name: 'a new leader seals a namespace', happen: sealedNamespace },
  { name: 'two nodes are sealed by hand', happen: twoSealed },
  { name: 'all certificates have expired', happen: expiredCertificates },
  { name: 'a firewall separates all nodes', happen: partition, possible: HAS_FIREWALL },
  { name: 'the replacement of a lost machine stalls', happen: stallingReplacement },
  { name: 'a deploy is killed and its Terraform lives on', happen: orphanedTerraform },
];

const auditLogOf = ({ access }: Scene, { id }: Member) => path.join(access.machine(id), AUDIT_DEVICE.file);

async function reopenLogs({ access }: Scene, { id }: Member): Promise<void> {
  const engine = await readLivePid(agentHome(access.machine(id)).enginePid);
  if (!engine) throw new Error(`${id} has no engine`);
  signal(engine.pid, 'SIGHUP');
}

export async function fullAuditVolume(scene: Scene): Promise<void> {
  const leader = await scene.member('active');
  const [log, volume] = [auditLogOf(scene, leader), path.join(path.dirname(scene.lab.dir), 'volume')];
  mkdirSync(volume, { recursive: true });
  const unmount = await fullVolume(volume, 'audit.log');
  try {
    rmSync(log);
    symlinkSync(path.join(volume, 'audit.log'), log);
    await reopenLogs(scene, leader);
    await scene.told('QRT-AUDIT-LOG', leader);
    await scene.observe('another node is active', (report) => ![null, leader.id].includes(report.leader));
    await scene.clientsCount();
    await scene.metricsShow('audit', leader);
    expect(await scene.probe('/ready', leader)).toBe('not ready: the audit log cannot be written\n');
    const { problems } = await scene.observe(
      'only the log is wrong',
      (report) => report.problems.map(({ code }) => code).join() === 'QRT-AUDIT-LOG,QRT-TOLERANCE',
    );
    expect(problems[1]?.fix, 'a symptom has the fix of its cause').toBe(problems[0]?.fix);
    expect(problems[0]?.message).toContain(`the file system of ${log} is full`);
  } finally {
    rmSync(log, { force: true });
    await unmount();
  }
}

export async function foreignRotation(scene: Scene): Promise<void> {
  const leader = await scene.member('active');
  const log = auditLogOf(scene, leader);
  for (const remove of [() => renameSync(log, `${log}-rotated`), () => rmSync(log)]) {
    remove();
    const isRecorded = () => existsSync(log) && readFileSync(log, 'utf8').includes(`"${MOUNT}/data/counted-`);
    await until("the clients' requests are recorded again", async () => isRecorded() || { not: 'recorded' });
  }
  expect(await scene.lab.status()).toMatchObject({ healthy: true, leader: leader.id });
}

/** The receiver never reads. Large requests fill the buffers of each connection at once. */
async function blockedSocket(scene: Scene): Promise<void> {
  const leader = await scene.member('active');
  const standbys = (await scene.lab.status()).nodes.filter(({ id }) => id !== leader.id);
  // The socket blocks each leader in turn, so leadership may return to the first one before a status has ended.
  const isAnotherActive = async () => {
    const codes = await Promise.all(standbys.map(({ address }) => scene.access.health(address)));
    return codes.includes(200) || (await delay(500, { not: codes }));
  };
  const sockets: Socket[] = [];
  let blocks = false;
  const server = createServer((socket) => {
    sockets.push(socket.on('error', () => undefined));
    if (!blocks) socket.resume();
  });
  const file = path.join(path.dirname(scene.lab.dir), 'audit.sock');
  await once(server.listen(file), 'listening');
  const admin = await scene.access.admin(leader.address);
  await admin.audit.enable('blocked', { type: 'socket', options: { socket_type: 'unix', address: file } });
  blocks = true;
  for (const socket of sockets) socket.pause();
  const large = Object.fromEntries(Array.from({ length: 400 }, (_, index) => [`${index}`.padEnd(1_500, 'k'), '']));
  const write = () => admin.write('sys/wrapping/wrap', large).catch(() => undefined);
  const writers = setInterval(write, 500);
  try {
    await Promise.all([scene.told('QRT-AUDIT-LOG', leader), until('another node is active', isAnotherActive)]);
  } finally {
    clearInterval(writers);
    blocks = false;
    for (const socket of sockets) socket.resume();
    await scene.clientsCount();
    await (await scene.access.admin((await scene.member('active')).address)).audit.disable('blocked');
    for (const socket of sockets) socket.destroy();
    server.close();
  }
}

async function twoSealed(scene: Scene): Promise<void> {
  const { lab } = scene;
  const first = await scene.member('active');
  await (await scene.access.admin(first.address)).write('sys/seal', {});
  const { nodes } = await scene.observe('another node is active', ({ leader }) => ![null, first.id].includes(leader));
  const second = nodes.find(({ state }) => state === 'active') as Member;
  await (await scene.access.admin(second.address)).write('sys/seal', {});
  await scene.told('QRT-SEALED', second);

  const healed = await lab.quorate(['heal', lab.environment]);
  expect(healed.text).toContain('sealed manually');
  const report = await lab.status();
  expect(report.nodes.filter(({ state }) => state === 'sealed')).toHaveLength(2);
  expect(JSON.stringify(report.problems)).not.toContain('recover');
  await scene.followStatus();
}

const DAY_MS = 24 * 3_600_000;

async function expiredCertificates(scene: Scene): Promise<void> {
  const { environment } = scene.access;
  const spec = await readSpec(environment.store);
  if (!spec) throw new Error('the lab is not deployed');
  const { server, client } = await environment.signer.authorities();
  const longAgo = new FileSigner(environment.working, environment.name, () => Date.now() - 91 * DAY_MS);
  for (const member of membersOf(spec)) {
    const agent = await environment.agent(member.machine_id);
    const { csr } = await agent.certificateRequest();
    const { certificate } = await longAgo.signServer(csr, identityOf(spec, member));
    await agent.enrol({ certificate, server_ca: bundle(server), client_ca: bundle(client) });
  }
  await scene.observe('status names the cause first', ({ problems }) => /has expired/.test(problems[0]?.message ?? ''));
  const { text } = await scene.lab.tryDeploy();
  expect(text).toContain('certs renew');
  expect(text).not.toContain('recover quorum');
  await scene.followStatus();
}

async function partition(scene: Scene): Promise<void> {
  const { lab } = scene;
  const { nodes } = await scene.observe('the cluster is healthy', ({ healthy }) => healthy);
  const undos = await Promise.all(nodes.map(({ address }) => blockClusterPort(address)));
  try {
    await scene.observe('no node is active', ({ leader }) => leader === null);
    const { exitCode, text } = await lab.tryDeploy();
    expect(exitCode, text).toBe(1);
    expect(text).toMatch(/QRT-NO-LEADER.*firewall/s);
    expect(text).not.toContain('recover quorum');
  } finally {
    await Promise.all(undos.map((undo) => undo()));
  }
  await scene.clientsCount();
  await scene.followStatus();
}

function awaitLine(pattern: RegExp) {
  const lines = new EventEmitter();
  return { onLine: (line: string) => pattern.test(line) && lines.emit('found'), printed: once(lines, 'found') };
}

const STALL_MS = 20_000;

/** The new engine runs for 50 ms of every second, from its join on. */
async function stallingReplacement(scene: Scene): Promise<void> {
  const { lab, access } = scene;
  const leader = await scene.member('active');
  const machines = () => readdirSync(path.join(lab.store, 'machines'));
  const old = machines();
  const watch = new VoterWatch(access);
  await loseMachine(access, (await scene.member('standby')).id);
  const { onLine, printed } = awaitLine(/^ {2}join /);
  const deploy = lab.tryDeploy({ onLine });
  await Promise.race([printed, deploy]);
  const { enginePid } = agentHome(access.machine(machines().find((id) => !old.includes(id)) ?? ''));
  for (const end = performance.now() + STALL_MS; performance.now() < end; await delay(50)) {
    const engine = await readLivePid(enginePid);
    if (engine) signal(engine.pid, 'SIGSTOP');
    await delay(950);
    if (engine) signal(engine.pid, 'SIGCONT');
  }
  await deploy;
  const sightings = await watch.stop();
  expect(Math.max(...sightings.map(({ voters }) => voters.length))).toBe(3);
  expect(fewestLive(sightings)).toBe(2);
  expect((await lab.status()).leader).toBe(leader.id);
  await scene.followStatus();
}

export async function sealedNamespace(scene: Scene): Promise<void> {
  const { lab, access } = scene;
  const inTeam = async () => (await access.admin((await leaderOf(scene)).address)).inNamespace('team');
  const root = await access.admin((await scene.member('active')).address);
  await root.write('sys/namespaces/team', {});
  const seal = 'seal "shamir" {\n  shares = 1\n  threshold = 1\n}';
  const { data } = await (await inTeam()).write('sys/namespaces/tenant', { seal });
  const [key] = (data?.['key_shares'] ?? []) as string[];
  const unseal = async () => void (await (await inTeam()).write('sys/namespaces/tenant/unseal', { key }));
  await unseal();

  const warning = /QRT-RISK-NAMESPACE-SEAL.*team\/tenant\//s;
  const changed = { variables: { QUORATE_LAB_NODES: '5' } };
  expect((await lab.quorate(['diff', lab.environment], changed)).text).toMatch(warning);
  expect((await lab.quorate(['node', 'step-down', lab.environment, '--plan'])).text).toMatch(warning);
  expect((await lab.quorate(['node', 'step-down', lab.environment])).text).toMatch(warning);
  const { problems } = await scene.observe(
    'only the namespace is wrong',
    (report) => report.problems.length === 1 && report.problems[0]?.code === 'QRT-NAMESPACE-SEALED',
  );
  expect(problems[0]?.fix).toContain('`bao namespace unseal -namespace=team tenant`');
  await unseal();
  await scene.member('active');

  // One that is meant to stay sealed is no problem.
  await (await inTeam()).write('sys/namespaces/tenant', { custom_metadata: { quorate: 'sealed' } });
  await (await inTeam()).write('sys/namespaces/tenant/seal', {});
  expect((await lab.status()).problems).toEqual([]);
  await unseal();
  await removeNamespace(await inTeam(), 'tenant');
  await removeNamespace(await access.admin((await leaderOf(scene)).address), 'team');
}

async function leaderOf({ lab }: Scene): Promise<Member> {
  return (await lab.status()).nodes.find(({ state }) => state === 'active') as Member;
}

async function removeNamespace(parent: Awaited<ReturnType<Scene['access']['admin']>>, name: string): Promise<void> {
  await parent.remove(`sys/namespaces/${name}`);
  await until(
    `${name} is deleted`,
    async () => (await parent.read(`sys/namespaces/${name}`)) === null || { not: name },
  );
}

/** Terraform is suspended for a moment, so that it is still at work when the next commands look. */
async function orphanedTerraform(scene: Scene): Promise<void> {
  const { lab, access } = scene;
  await loseMachine(access, (await scene.member('standby')).id);
  const { onLine, printed } = awaitLine(/^create /);
  const args = [path.join(lab.dir, 'bin/quorate.mjs'), 'deploy', lab.environment, '--auto-approve'];
  const killed = lab.start(process.execPath, args, { onLine });
  await Promise.race([printed, killed.ended]);
  const terraform = deployersBelow(killed.pid).find((one) => / apply /.test(one.command) && !isProvider(one));
  const command = terraform?.parent;
  if (!terraform || !command) throw new Error(`Terraform is not applying:\n${(await killed.ended).text}`);
  signal(terraform.pid, 'SIGSTOP');
  try {
    signal(command, 'SIGKILL');
    const named = `its Terraform (process ${terraform.pid}) is still applying`;
    const { problems } = await scene.observe('status names it', (report) => report.problems[0]?.code === 'QRT-LOCKED');
    expect(problems[0]?.message).toContain(named);
    const resume = (line: string) => line.includes(named) && signal(terraform.pid, 'SIGCONT');
    const next = await lab.tryDeploy({ onLine: resume });
    expect(next.text).toContain(named);
    expect(next.exitCode, next.text).toBe(0);
  } finally {
    signal(terraform.pid, 'SIGCONT');
  }
}
