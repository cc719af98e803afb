import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { createServer, request, type Server } from 'node:http';
import { join } from 'node:path';
import { execa } from 'execa';
import {
  ensureZone,
  type Fabric,
  makeFabric,
  namespaceOf,
  networksOf,
  removeFabric,
} from '../../../src/drivers/nspawn/fabric.js';
import { until } from '../until.js';

export const BRIDGE = 'zone0';
/** The last numbers of the addresses that machines get by DHCP. Those above are free for other uses. */
export const LEASES = { first: 10, last: 127 };
/** The only names that exist for the machines, beside those in the files of the rig's directory `names`. */
const MIRRORS = ['deb.debian.org', 'archive.ubuntu.com'];

/** DHCP knows a machine's address by this. */
export const macOf = (address: string) =>
  ['02', '00', ...address.split('.').map((part) => Number(part).toString(16).padStart(2, '0'))].join(':');

/** One link for all machines of a rig, with DHCP, DNS and a relay to the package mirrors. It has no other way out. */
export class RigNetwork {
  readonly #programs: { kill(signal: 'SIGKILL'): boolean }[] = [];
  #relay: Server | undefined;

  private constructor(readonly fabric: Fabric) {}

  static async open(dir: string): Promise<RigNetwork> {
    const network = new RigNetwork(await makeFabric(dir));
    try {
      await network.#equip(dir);
      return network;
    } catch (error) {
      await network.close();
      throw error;
    }
  }

  /** The address from which this computer's processes reach the machines, and at which machines reach them. */
  get operator(): string {
    return networksOf(this.fabric).host.replace('/32', '');
  }

  get cidr(): string {
    return `${this.address(0)}/24`;
  }

  address(host: number): string {
    return (networksOf(this.fabric).machines[0] ?? '').replace(/0\/24$/, String(host));
  }

  /** Runs commands of `ip` beside the bridge. */
  async ip(...lines: string[]): Promise<void> {
    await execa('ip', ['-n', namespaceOf(this.fabric), '-batch', '-'], { input: `${lines.join('\n')}\n` });
  }

  /** Starts a program beside the bridge. It ends with the network, and with this process. */
  start(command: readonly string[]) {
    const inside = ['nsenter', `--net=/run/netns/${namespaceOf(this.fabric)}`, ...command];
    const program = execa('setpriv', ['--pdeathsig', 'KILL', ...inside], { reject: false });
    this.#programs.push(program);
    return program;
  }

  async close(): Promise<void> {
    this.#relay?.close().closeAllConnections();
    for (const program of this.#programs) program.kill('SIGKILL');
    await Promise.all(this.#programs);
    await removeFabric(this.fabric);
  }

  async #equip(dir: string): Promise<void> {
    const gateway = this.address(1);
    await ensureZone(this.fabric, 0);
    // Without an address of its own, the bridge would take that of its lowest port, and change it as machines come and go.
    await this.ip('route del default', `link set dev ${BRIDGE} address ${macOf(gateway)} type bridge mcast_snooping 0`);
    const leases = Array.from({ length: LEASES.last - LEASES.first + 1 }, (_, at) => this.address(LEASES.first + at));
    await mkdir(join(dir, 'names'));
    await this.#listen(`${gateway}:53`, [
      ...['dnsmasq', '--no-daemon', '--conf-file=/dev/null', '--no-resolv', '--no-hosts', '--bind-interfaces'],
      `--hostsdir=${join(dir, 'names')}`,
      ...[`--listen-address=${gateway}`, '--local=/#/', ...MIRRORS.map((name) => `--host-record=${name},${gateway}`)],
      ...['--leasefile-ro', '--no-ping', '--dhcp-authoritative', '--dhcp-ignore-clid', '--dhcp-ignore-names'],
      `--dhcp-range=${this.address(0)},static,255.255.255.0`,
      ...leases.map((address) => `--dhcp-host=${macOf(address)},${address}`),
    ]);
    const socket = join(dir, 'mirror');
    this.#relay = mirrorRelay().listen(socket);
    await once(this.#relay, 'listening');
    await this.#listen(`${gateway}:80`, ['socat', `TCP-LISTEN:80,bind=${gateway},fork`, `UNIX-CONNECT:${socket}`]);
  }

  async #listen(location: string, command: readonly string[]): Promise<void> {
    const program = this.start(command);
    await until(`${command[0]} listens on ${location}`, async () => {
      if (program.exitCode !== null) throw new Error((await program).stderr);
      const { stdout } = await execa('ss', ['--net', namespaceOf(this.fabric), '--listening', '--numeric', '--tcp']);
      return stdout.includes(location) || { not: stdout };
    });
  }
}

/** Passes on what apt asks of the mirrors, and nothing else. */
function mirrorRelay(): Server {
  return createServer(({ method, url: path, headers }, answer) => {
    const { host = '' } = headers;
    if (method !== 'GET' || !path?.startsWith('/') || !MIRRORS.includes(host)) return void answer.writeHead(403).end();
    request({ host, path, headers }, (given) => {
      given.on('error', () => answer.destroy()).pipe(answer.writeHead(given.statusCode ?? 502, given.headers));
    })
      .on('error', () => answer.destroy())
      .end();
  });
}
