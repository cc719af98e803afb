import { once } from 'node:events';
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Server as Listener } from 'node:net';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect } from 'vitest';
import { nodeProgram } from '../../../../src/image/index.js';
import { cacheDirectory } from '../../../../src/lib/index.js';
import type { StatusReport } from '../../../../src/schema/index.js';
import type { Lab } from '../../labs/lab.js';
import { LabAccess } from '../../labs/lab-access.js';
import type { Kind } from '../../stock/hypervisor.js';
import { kindOfServer, type Rig, startRig } from '../../stock/rig.js';
import type { Image } from '../../stock/systems.js';
import { until } from '../../until.js';
import { Link } from './link.js';
import { footprintOf, makeServers, type Server } from './servers.js';

/** Runs a command as a user without privileges, on a computer whose only network is its loopback. */
const WITHOUT_ROOT_AND_ROUTE = [
  ...['unshare', '--net', 'sh', '-ec'],
  'ip link set lo up; exec unshare --user --map-user=65534 --map-group=65534 "$@"',
  'operator',
];

const COUNT_NODES = 'ls --ignore=lost+found /var/lib/quorate-services | wc -l';

/** Starts stock servers, a jump host, and a Unix socket that leads to its SSH server. @param images of the first servers */
export async function startServers(kind: Kind, names: readonly string[], images: readonly Image[] = []) {
  // The operator cannot download it.
  await nodeProgram(join(cacheDirectory(), 'node'));
  const rig = await startRig({ kind: 'nspawn' });
  const kinds = names.map((_, index) => kindOfServer(kind, index));
  const servers = await makeServers(rig, [...names, 'jump'], images, kinds);
  const jump = servers.pop() as Server;
  const socket = join(rig.dir, 'jump.sock');
  const link = new Link();
  const line = createServer((ssh) => link.carry(ssh, connect(22, jump.address)));
  await once(line.listen(socket), 'listening');
  return { kind, rig, jump, line, link, servers };
}

/**
 * Stock servers with one address each, and an operator without root who reaches nothing but a jump host's SSH server.
 * The test's own process is the cluster's client.
 */
export class BehindJumpHost {
  readonly kind: Kind;
  readonly rig: Rig;
  readonly jump: Server;
  readonly link: Link;
  readonly footprints = new Map<Server, string>();
  access: LabAccess;
  protected readonly checkouts: Lab[];
  readonly #line: Listener;

  protected constructor(
    { kind, rig, jump, line, link }: Omit<Awaited<ReturnType<typeof startServers>>, 'servers'>,
    readonly lab: Lab,
  ) {
    [this.kind, this.rig, this.jump, this.#line, this.link] = [kind, rig, jump, line, link];
    this.access = new LabAccess(lab);
    this.checkouts = [lab];
    lab.wrapper = WITHOUT_ROOT_AND_ROUTE;
    mkdirSync(join(lab.home, '.ssh'));
    const config = `Host jump
  HostName ${jump.address}
  ProxyCommand socat - UNIX-CONNECT:${line.address()}
  IdentityFile ${jump.identityFile}
Host * !jump
  ProxyJump jump
Host *
  User admin
  UserKnownHostsFile ${join(lab.home, '.ssh', 'known_hosts')}
`;
    writeFileSync(join(lab.home, '.ssh', 'config'), config);
    this.#trust(jump);
  }

  async rent(name: string, image?: Image): Promise<Server> {
    const [server] = (await makeServers(this.rig, [name], image && [image])) as [Server];
    await this.adopt(server);
    return server;
  }

  /** Takes what the server has now for how it has to be left. */
  async noteFootprint(server: Server): Promise<void> {
    this.footprints.set(server, await footprintOf(this.rig, server));
  }

  /** Runs a command as the first operator. */
  quorate(command: string, ...more: string[]) {
    return quorateIn(this.lab, command, ...more);
  }

  /** Deploys, and expects a healthy cluster with one voter of this release on each server, and no other node. */
  async deployed(
    servers: readonly Server[],
    engine: string,
    by = this.lab,
    approval: readonly string[] = ['--auto-approve'],
  ): Promise<string> {
    const { exitCode, text } = await quorateIn(by, 'deploy', ...approval);
    expect(exitCode, text).toBe(0);
    await this.healthy(servers, engine);
    for (const { name } of servers) expect(await this.rig.run(name, COUNT_NODES)).toBe('1');
    return text;
  }

  async healthy(servers: readonly Server[], engine: string): Promise<void> {
    const version = engine.split('@')[1];
    const nodes = servers.map(({ address }) => expect.objectContaining({ host: address, version, voter: true }));
    const voters = servers.length;
    const expected = { problems: [], healthy: true, voters, failure_tolerance: (voters - 1) / 2, nodes };
    const timeout = this.kind === 'qemu' ? 600_000 : 120_000;
    // `expect.poll` works neither in a hook nor in a benchmark.
    const check = async () => {
      const status = await this.lab.status();
      return expect.objectContaining(expected).asymmetricMatch(status) || (await delay(1_000, { not: status }));
    };
    await until('the cluster is healthy', check, timeout);
  }

  async stop(): Promise<void> {
    await this.access.close();
    await this.rig.stop();
    this.#line.close();
    // Its servers are gone, whether or not the cluster was destroyed.
    for (const { dir } of this.checkouts) rmSync(dirname(dir), { recursive: true });
  }

  #trust({ address, hostKey }: Server): void {
    appendFileSync(join(this.lab.home, '.ssh', 'known_hosts'), `${address} ${hostKey}\n`);
  }

  protected async adopt(server: Server): Promise<void> {
    this.#trust(server);
    appendFileSync(
      join(this.lab.home, '.ssh', 'config'),
      `Host ${server.address}\n  IdentityFile ${server.identityFile}\n`,
    );
    await this.noteFootprint(server);
  }
}

/** Runs a command for the environment in an operator's checkout, and shows its output. */
export function quorateIn(lab: Lab, command: string, ...more: string[]) {
  const onLine = (line: string) => process.stdout.write(`${line}\n`);
  return lab.quorate([...command.split(' '), lab.environment, ...more], { onLine });
}

export function nodeOn({ nodes }: StatusReport, { address }: Server): StatusReport['nodes'][number] {
  const node = nodes.find(({ host }) => host === address);
  if (node === undefined) throw new Error(`${address} has no node: ${JSON.stringify(nodes)}`);
  return node;
}
