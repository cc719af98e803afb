import { type EventEmitter, once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { execa } from 'execa';
import { until } from '../until.js';

/** What DHCP tells the machine. */
export interface Lease {
  /** In a network of 256 addresses, whose first one is the router. */
  readonly address: string;
  readonly hostName: string;
  readonly resolvers: readonly string[];
  readonly domain: string;
}

export const TAP = 'tap0';
/** Before a command: it ends with this process, also when that is killed. */
const TIED = ['--pdeathsig', 'KILL'];
const DNSMASQ = ['dnsmasq', '--no-daemon', '--conf-file=/dev/null', '--no-resolv', '--no-hosts', '--bind-interfaces'];

/**
 * The network of one virtual machine: a namespace without a way out, in which only the test's own servers answer.
 * QEMU's restricted user network would not do: its DHCP server names neither router nor resolver.
 */
export class VirtualNetwork {
  readonly #holder = execa('setpriv', [...TIED, 'unshare', '--net', 'sh', '-c', 'echo; exec cat'], { reject: false });
  readonly #programs: (EventEmitter & { kill(signal: 'SIGKILL'): boolean })[] = [];
  readonly #servers: Server[] = [];

  private constructor(private readonly dir: string) {}

  /** @param dir for the unix sockets between this process and the namespace */
  static async open(dir: string, { address, hostName, resolvers, domain }: Lease): Promise<VirtualNetwork> {
    const network = new VirtualNetwork(dir);
    const ended = network.#holder.then(({ stderr }) => Promise.reject(new Error(`no network namespace: ${stderr}`)));
    await Promise.race([once(network.#holder.stdout, 'data'), ended]);
    await network.run(`ip link set lo up
ip tuntap add ${TAP} mode tap
ip address add ${address.replace(/\d+$/, '1')}/24 dev ${TAP}
ip link set ${TAP} up`);
    await network.#listen(':67', [
      ...[...DNSMASQ, '--port=0', `--interface=${TAP}`, '--leasefile-ro', '--no-ping', '--dhcp-authoritative'],
      ...[`--dhcp-range=${address},${address}`, '--dhcp-ignore-clid', '--dhcp-ignore-names'],
      `--dhcp-option-force=12,${hostName}`,
      `--dhcp-option=option:dns-server,${resolvers.join(',')}`,
      `--dhcp-option=option:domain-name,${domain}`,
    ]);
    const ssh = join(dir, 'ssh');
    await network.#listen(ssh, ['socat', `UNIX-LISTEN:${ssh},fork`, `TCP:${address}:22,nodelay,connect-timeout=10`]);
    return network;
  }

  /** Answers HTTP on port 80 of this address. */
  async serve(address: string, answer: RequestListener): Promise<void> {
    const path = join(this.dir, address);
    const server = createServer(answer).listen(path);
    this.#servers.push(server);
    await once(server, 'listening');
    await this.run(`ip address replace ${address}/32 dev lo`);
    await this.#listen(`${address}:80`, ['socat', `TCP-LISTEN:80,bind=${address},fork`, `UNIX-CONNECT:${path}`]);
  }

  /** Answers DNS at this address. No name exists there but these. */
  async resolve(address: string, names: Readonly<Record<string, string>>): Promise<void> {
    const records = Object.entries(names).map(([name, to]) => `--host-record=${name},${to}`);
    await this.run(`ip address replace ${address}/32 dev lo`);
    await this.#listen(`${address}:53`, [...DNSMASQ, `--listen-address=${address}`, '--local=/#/', ...records]);
  }

  /** Connects to port 22 of the machine. */
  async dial(): Promise<Socket> {
    const socket = connect(join(this.dir, 'ssh'));
    await once(socket, 'connect');
    return socket;
  }

  /** Runs a shell script in the namespace, and returns its output. */
  async run(script: string): Promise<string> {
    return (await execa('setpriv', this.#inside(['sh', '-ec', script]))).stdout;
  }

  /** Starts a program in the namespace, which ends with the network. */
  start(command: readonly string[]) {
    const program = execa('setpriv', this.#inside(command), { reject: false });
    this.#programs.push(program);
    return program;
  }

  async close(): Promise<void> {
    for (const server of this.#servers) server.close().closeAllConnections();
    const running = [...this.#programs, this.#holder].filter((program) => program.kill('SIGKILL'));
    await Promise.all(running.map((program) => once(program, 'exit')));
  }

  #inside(command: readonly string[]): string[] {
    return [...TIED, 'nsenter', `--net=/proc/${this.#holder.pid}/ns/net`, ...command];
  }

  async #listen(location: string, command: readonly string[]): Promise<void> {
    const program = this.start(command);
    await until(`${command[0]} listens on ${location}`, async () => {
      if (program.exitCode !== null) throw new Error((await program).stderr);
      const sockets = await this.run('ss --listening --numeric --tcp --udp --unix');
      return sockets.includes(location) || { not: sockets };
    });
  }
}
