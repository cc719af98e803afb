import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isPublished } from '../../../../src/drivers/index.js';
import { cacheDirectory } from '../../../../src/lib/index.js';
import { CountingClient, whileCounting } from '../../labs/counting-client.js';
import { Lab } from '../../labs/lab.js';
import { PAUSE_MS } from '../../labs/own-machines.js';
import type { Kind } from '../../stock/hypervisor.js';
import type { Image } from '../../stock/systems.js';
import { BehindJumpHost, startServers } from './jump-host.js';
import type { Server } from './servers.js';

export { nodeOn } from './jump-host.js';

const STACK = (environment: string) => `import { readFileSync } from 'node:fs';
import { App, LocalBackend, TerraformStack } from 'cdktf';
import { Certificate, Custody, Engine, Entry, HaCluster, Platform, Seal } from 'quorate';
const { hosts, networks, engine, options, peers, pem, entry, ...more } = JSON.parse(readFileSync('hosts.json', 'utf8'));
const app = new App();
const stack = new TerraformStack(app, '${environment}');
new LocalBackend(stack, { path: '../../../.quorate/${environment}/terraform.tfstate' });
new HaCluster(stack, 'vault', {
  engine: Engine.parse(engine, options),
  platform: Platform.hosts(hosts, { ...networks, ...(entry && { entry: Entry.at(entry) }) }),
  ...(peers && { seal: Seal.peers(peers) }),
  ...(pem && { certificate: Certificate.onServers(pem, pem, { roots: 'ca.pem' }) }),
  custody: Custody.lab(),
  deletionProtection: false,
  ...more,
});
app.synth();
`;

/** An emulated processor misses heartbeats, and cannot take five logins a second. */
export const SPEED = { nspawn: { performanceMultiplier: 5 }, qemu: { performanceMultiplier: 10, measure: false } };

/** Servers with a stack of the test's own, which has a lab's custody and takes any engine and property. */
export class RentedServers extends BehindJumpHost {
  /** @param images of the first servers. @returns it, and these servers */
  static async start(kind: Kind, names: readonly string[], images: readonly Image[] = []) {
    const { servers, ...network } = await startServers(kind, names, images);
    const rented = new RentedServers(network, Lab.create({ label: 'rented', main: STACK, variables: { CI: '' } }));
    for (const server of servers) await rented.adopt(server);
    return { rented, servers };
  }

  /** Changes the stack. @param engine `NAME@VERSION` */
  declare(servers: readonly Server[], engine: string, more: object = {}): void {
    const clients = [`${this.rig.operator}/32`];
    const hosts = servers.map(({ address }) => ({ address }));
    const settings = { hosts, networks: { clients, operators: clients }, engine, ...SPEED[this.kind], ...more };
    writeFileSync(join(this.lab.dir, 'hosts.json'), JSON.stringify(settings));
  }

  /** Changes the stack, and deploys it as {@link deployed} does. */
  async deploy(servers: readonly Server[], engine: string, by = this.lab, more: object = {}): Promise<string> {
    this.declare(servers, engine, more);
    return await this.deployed(servers, engine, by);
  }

  /** The compressed size of the programs that the first server has. */
  async compressedBytes(): Promise<number> {
    const { files } = JSON.parse(await this.rig.run('one', 'cat /var/lib/quorate-services/*/image/manifest.json'));
    const sizeOf = (file: string) => statSync(join(cacheDirectory(), 'compressed', `${files[file]}.gz`)).size;
    return Object.keys(files)
      .filter(isPublished)
      .reduce((sum, file) => sum + sizeOf(file), 0);
  }

  /** Expects that a client of port 8200 of this server loses no write during the work. */
  async counting<T>({ address }: Server, work: (client: CountingClient) => Promise<T>): Promise<T> {
    await this.access.prepareMount(address);
    return await whileCounting(await CountingClient.start(this.access, address, PAUSE_MS[this.kind]), work);
  }
}
