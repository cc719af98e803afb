import { randomUUID } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import type { RequestListener } from 'node:http';
import { join } from 'node:path';
import type { LaunchRequest } from '../../../src/cloud-clients/aws/ec2.js';
import type { Ec2Instance, Tags } from '../../../src/cloud-clients/aws/index.js';
import type { Time } from '../../../src/platforms/aws/image/time.js';
import { METADATA_ADDRESS } from '../../../src/schema/index.js';
import { ModelEc2 } from '../platforms/aws/image/model-ec2.js';
import { type BootDisk, debianDisk, type Flavour } from './debian-disk.js';
import { type Lease, VirtualNetwork } from './network.js';
import { VirtualMachine } from './virtual-machine.js';

const DEBIAN_ON_EC2: Flavour = {
  packages: ['cloud-init', 'cloud-guest-utils', 'awscli', 'amazon-ec2-utils'],
  files: {
    'etc/cloud/cloud.cfg.d/01_debian_cloud.cfg': JSON.stringify({
      apt: { generate_mirrorlists: true },
      system_info: { default_user: { name: 'admin' } },
    }),
    'etc/systemd/timesyncd.conf.d/01_debian_cloud.conf': '[Time]\nFallbackNTP=169.254.169.123\n',
  },
};

/** EC2 returns only the end of a console. */
const CONSOLE_BYTES = 64 * 1024;

export interface Guest extends Lease {
  readonly id: string;
  readonly machine: VirtualMachine;
  readonly network: VirtualNetwork;
}

/** The DHCP options of a VPC, and what starts its servers in the network of each machine. */
interface Vpc extends Pick<Lease, 'resolvers' | 'domain'> {
  readonly equip: (network: VirtualNetwork) => Promise<void>;
}

/** The model of EC2 with a virtual machine behind each instance. An image is the disk of a stopped one. */
export class VirtualEc2 extends ModelEc2 {
  readonly guests: Guest[] = [];
  readonly #images = new Map<string, BootDisk>();
  override imageTakes = 0;

  constructor(
    time: Time,
    private readonly dir: string,
    private readonly vpc: Vpc,
  ) {
    super('eu-west-1', time);
  }

  /** The guest with this instance id or address. */
  guest(key: string): Guest {
    const found = this.guests.find(({ id, address }) => key === id || key === address);
    if (!found) throw new Error(`there is no virtual machine ${key}`);
    return found;
  }

  /** The model has one address for all: the instance before this one has to be terminated. */
  override async launch(request: LaunchRequest): Promise<Ec2Instance> {
    const image = this.#images.get(request.imageId) ?? (await debianDisk(DEBIAN_ON_EC2));
    this.address = `10.20.0.${10 + this.guests.length}`;
    const instance = await super.launch(request);
    const dir = join(this.dir, instance.id);
    await mkdir(dir);
    const lease = { ...this.vpc, address: this.address, hostName: `ip-${this.address.replaceAll('.', '-')}` };
    const network = await VirtualNetwork.open(dir, lease);
    const uuid = `ec2${randomUUID().slice(3)}`;
    const system = { manufacturer: 'Amazon EC2', product: request.instanceType, uuid, serial: uuid };
    const machine = new VirtualMachine({ dir, image, gibibytes: request.rootSize, network, system });
    const guest = { ...lease, id: instance.id, machine, network };
    this.guests.push(guest);
    await network.serve(METADATA_ADDRESS, metadataService(metadataOf(guest, this.region, request.userData)));
    await this.vpc.equip(network);
    await machine.powerOn();
    return instance;
  }

  override async consoleOutput(id: string): Promise<string> {
    return (await this.guest(id).machine.console()).slice(-CONSOLE_BYTES);
  }

  override async start(id: string): Promise<void> {
    await this.guest(id).machine.powerOn();
    await super.start(id);
  }

  override async stop(id: string): Promise<void> {
    await this.guest(id).machine.shutDown();
    await super.stop(id);
  }

  override async terminate(id: string): Promise<void> {
    await this.guest(id).network.close();
    await super.terminate(id);
  }

  override async createImage(instanceId: string, name: string, tags: Tags): Promise<string> {
    const id = await super.createImage(instanceId, name, tags);
    this.#images.set(id, this.guest(instanceId).machine.disk);
    return id;
  }
}

function metadataOf({ id, address, hostName, machine }: Guest, region: string, userData: string) {
  const card = `meta-data/network/interfaces/macs/${machine.mac}`;
  return {
    'user-data': userData,
    'meta-data/instance-id': id,
    'meta-data/local-hostname': `${hostName}.${region}.compute.internal`,
    'meta-data/local-ipv4': address,
    'meta-data/placement/availability-zone': `${region}a`,
    [`${card}/device-number`]: '0',
    [`${card}/local-ipv4s`]: address,
    'dynamic/instance-identity/document': JSON.stringify({ instanceId: id, region, availabilityZone: `${region}a` }),
  };
}

/** IMDSv2 with these values by path, under every version. A directory lists what is in it. */
function metadataService(values: Readonly<Record<string, string>>): RequestListener {
  const token = randomUUID();
  return ({ method, url = '', headers }, response) => {
    if (method === 'PUT' && url === '/latest/api/token') return void response.end(token);
    if (headers['x-aws-ec2-metadata-token'] !== token) return void response.writeHead(401).end();
    const path = decodeURIComponent(url).split('/').filter(Boolean).slice(1).join('/');
    const below = Object.keys(values)
      .filter((key) => key.startsWith(`${path}/`))
      .map((key) => key.slice(path.length + 1).replace(/\/.*/, '/'));
    const answer = values[path] ?? [...new Set(below)].join('\n');
    response.writeHead(answer === '' ? 404 : 200).end(answer);
  };
}
