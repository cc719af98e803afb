import type { Ec2, Ec2Instance, InstanceState } from '../../../cloud-clients/aws/index.js';
import type { MachineState } from '../../../cluster/index.js';
import { machineId, nodeIdOf } from '../../../schema/index.js';
import type { Machine } from '../../client.js';
import type { EnrolledMachine, MachineRegistry } from '../../machine-registry.js';

/** EC2 may not list a new instance everywhere at once: an unlisted one is gone only this long after its enrollment. */
const KNOWN_EVERYWHERE_MS = 600_000;
/** EC2 limits the number of requests: one answer is used for this long. */
const FRESH_MS = 1_000;

/** A machine on EC2: what EC2 reports, and what the environment's store has recorded. */
export interface Ec2Machine extends Machine {
  readonly instance: string;
  readonly state: MachineState;
  readonly enrolled: EnrolledMachine | null;
}

/** The environment's machines on EC2, found by their tags, and recorded ones by their instance ids. */
export class Ec2Machines {
  #last: { readonly at: number; readonly seen: Promise<readonly Ec2Machine[]> } | undefined;

  constructor(
    private readonly environment: string,
    private readonly ec2: Ec2,
    private readonly registry: MachineRegistry,
  ) {}

  async all(): Promise<readonly Ec2Machine[]> {
    const now = performance.now();
    if (this.#last === undefined || now - this.#last.at > FRESH_MS) this.#last = { at: now, seen: this.#poll() };
    const { seen } = this.#last;
    // A failed request is not reused.
    seen.catch(() => this.forget());
    return await seen;
  }

  async one(id: string): Promise<Ec2Machine | undefined> {
    return (await this.all()).find((machine) => machine.id === id);
  }

  /** Makes the next call ask EC2 again. */
  forget(): void {
    this.#last = undefined;
  }

  async #poll(): Promise<readonly Ec2Machine[]> {
    const [tagged, all] = await Promise.all([
      this.ec2.instancesTagged({ 'quorate:environment': this.environment }),
      this.registry.all(),
    ]);
    const registry = all.filter(({ released }) => !released);
    // Somebody may have removed the tags of a running machine.
    const untold = registry.filter(({ instance }) => !tagged.some(({ id }) => id === instance));
    const asked = await Promise.all(
      untold.map(async (enrolled) => pinned(enrolled, await this.ec2.instance(enrolled.instance), Date.now())),
    );
    const released = new Set(all.filter((enrolled) => enrolled.released).map(({ instance }) => instance));
    const reported = tagged
      .filter(({ id }) => !released.has(id))
      .flatMap((instance) => {
        const enrolled = registry.find((known) => known.instance === instance.id);
        return enrolled ? [pinned(enrolled, instance, Date.now())] : (stranger(instance) ?? []);
      });
    return [...reported, ...asked];
  }
}

function pinned(enrolled: EnrolledMachine, instance: Ec2Instance | undefined, now: number): Ec2Machine {
  const { id, slot, zone, image, address, claimed } = enrolled;
  const state = instance ? stateOf(instance.state) : hasLongBeenKnown(enrolled, now) ? 'gone' : 'unknown';
  return { id, role: 'member', slot, zone, image, address, claimed, instance: enrolled.instance, state, enrolled };
}

/** An instance that is not enrolled yet: it is booting, or a killed create has left it. */
function stranger({ id, state, zone, privateAddress, tags }: Ec2Instance): Ec2Machine | null {
  const [slot, image] = [tags['quorate:slot'], tags['quorate:image']];
  const machine = machineId.safeParse(nodeIdOf(slot ?? '', id));
  if (!slot || !image || !machine.success || privateAddress === null || state === 'terminated') return null;
  const about = { id: machine.data, role: 'member', slot, zone, image, address: privateAddress } as const;
  return { ...about, claimed: false, instance: id, state: stateOf(state), enrolled: null };
}

/** States in between count as unknown: only `stopped` and `terminated` verify that nothing runs (law 9). */
function stateOf(state: InstanceState): MachineState {
  if (state === 'running' || state === 'stopped') return state;
  return state === 'terminated' ? 'gone' : 'unknown';
}

function hasLongBeenKnown({ pinned_at }: EnrolledMachine, now: number): boolean {
  return now - Date.parse(pinned_at) > KNOWN_EVERYWHERE_MS;
}
