import type { Ec2, Ec2Instance } from '../../../../../src/cloud-clients/aws/index.js';
import type { EnrolledMachine } from '../../../../../src/platforms/machine-registry.js';

export const IMAGE = `sha256:${'1'.repeat(64)}`;
export const HOST_KEY = `ssh-ed25519 ${'A'.repeat(68)}`;
/** An instance id, and the id of its machine in slot a. */
export const ID = 'i-0123456789abcdef0';
export const MACHINE = 'a-9abcdef0';

/** That machine as it is recorded after its enrolment. */
export const ENROLLED: EnrolledMachine = {
  id: MACHINE,
  instance: ID,
  slot: 'a',
  zone: 'eu-west-1a',
  image: IMAGE,
  address: '10.20.0.4',
  host_key: HOST_KEY,
  pinned_at: '2026-01-01T00:00:00.000Z',
  claimed: true,
  released: false,
};

/** A fake of EC2: its instances by tags and by id, its consoles, and the requests that it got. */
export class FakeEc2 {
  readonly tagged: Ec2Instance[] = [];
  readonly byId = new Map<string, Ec2Instance>();
  readonly consoles = new Map<string, string>();
  readonly asked: string[] = [];
  failing = false;
  /** Number of terminations that are refused because the protection still applies. */
  protectedFor = 0;

  static instance(id: string, change: Partial<Ec2Instance> = {}): Ec2Instance {
    const tags = { 'quorate:environment': 'prod', 'quorate:slot': 'a', 'quorate:image': IMAGE };
    const location = { privateAddress: '10.20.0.4', publicAddress: null, zone: 'eu-west-1a' };
    return { id, state: 'running', imageId: 'ami-1', tags, ...location, ...change };
  }

  get client(): Ec2 {
    const failIfAsked = (): void => {
      if (this.failing) throw new Error('EC2 does not answer');
    };
    const all: Partial<Ec2> = {
      region: 'eu-west-1',
      instancesTagged: async () => {
        failIfAsked();
        this.asked.push('tags');
        return this.tagged;
      },
      instance: async (id) => {
        failIfAsked();
        return this.byId.get(id) ?? this.tagged.find((one) => one.id === id);
      },
      consoleOutput: async (id) => this.consoles.get(id) ?? '',
      start: async (id) => {
        this.asked.push(`start ${id}`);
        const known = this.tagged.findIndex((one) => one.id === id);
        this.tagged[known] = { ...FakeEc2.instance(id), state: 'running' };
      },
      setTerminationProtection: async (id, on) => void this.asked.push(`protect ${id} ${on}`),
      terminate: async (id) => {
        this.asked.push(`terminate ${id}`);
        if (this.protectedFor-- > 0)
          throw Object.assign(new Error('protected'), { name: 'OperationNotPermitted', $metadata: {} });
        const index = this.tagged.findIndex((one) => one.id === id);
        const known = this.tagged[index];
        if (known) this.tagged[index] = { ...known, state: 'terminated', privateAddress: null };
      },
    };
    return all as Ec2;
  }
}
