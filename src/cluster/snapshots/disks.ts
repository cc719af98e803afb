import { createReadStream } from 'node:fs';
import type { AgentClient } from '../../channel/index.js';
import { hasCode, type SnapshotManifest } from '../../schema/index.js';
import type { SnapshotDir, SnapshotInventory } from '../../snapshots/index.js';
import type { ClusterPlatform, MachineView } from '../access.js';

/** Each read is at least one request to the agent. */
const READ_BYTES = 1024 * 1024;

/** The snapshots on one machine's own disk. */
export interface SnapshotDisk extends Omit<SnapshotInventory, 'snapshots'> {
  readonly machine: MachineView;
  readonly agent: AgentClient;
  /** By id. {@link Transfers} adds what it copies. */
  readonly snapshots: Map<string, SnapshotManifest>;
  /** Ids of those that must not be deleted now. */
  readonly inUse: readonly string[];
}

/**
 * Asks the machines that have a disk of their own.
 *
 * @param isAsked @default all that are not gone
 * @returns their disks, and the ids of those that did not answer
 */
export async function snapshotDisks(
  platform: Pick<ClusterPlatform, 'machines' | 'agent'>,
  isAsked: (machine: MachineView) => boolean = ({ state }) => state !== 'gone',
): Promise<{ readonly disks: readonly SnapshotDisk[]; readonly silent: readonly string[] }> {
  const ask = async (machine: MachineView): Promise<SnapshotDisk> => {
    const agent = await platform.agent(machine.id);
    const { snapshots, in_use, damaged = [], newer = [] } = await agent.snapshotList();
    const byId = new Map(snapshots.map((manifest) => [manifest.id, manifest]));
    return { machine, agent, snapshots: byId, damaged, newer, inUse: in_use };
  };
  const machines = (await platform.machines()).filter((machine) => machine.ownDisk === true && isAsked(machine));
  const answers = await Promise.all(machines.map((machine) => ask(machine).catch(() => machine.id)));
  return {
    disks: answers.filter((answer) => typeof answer !== 'string'),
    silent: answers.filter((answer) => typeof answer === 'string'),
  };
}

/** The manifests on these disks, with duplicates. */
export function manifestsOn(disks: readonly SnapshotDisk[]): readonly SnapshotManifest[] {
  return disks.flatMap(({ snapshots }) => [...snapshots.values()]);
}

/** The disks that have this snapshot. */
export function holdersAmong(disks: readonly SnapshotDisk[], id: string): readonly SnapshotDisk[] {
  return disks.filter(({ snapshots }) => snapshots.has(id));
}

/** Copies snapshots to machines: from node to node where that works, else through the workstation. */
export class Transfers {
  /** Pairs of nodes that failed to connect. A firewall that drops packets would cost a timeout for each snapshot. */
  readonly #blocked = new Set<string>();

  constructor(
    private readonly disks: readonly SnapshotDisk[],
    private readonly workstation: SnapshotDir,
    private readonly signal: AbortSignal | undefined,
  ) {}

  /** Gives the snapshot to each of these disks, which verifies it. @returns the errors of those that did not get it */
  async copy(manifest: SnapshotManifest, targets: readonly SnapshotDisk[]): Promise<readonly unknown[]> {
    const errors: unknown[] = [];
    const copyTo = async (group: readonly SnapshotDisk[]) => {
      for (const target of group) {
        if (!this.signal?.aborted) await this.#copyTo(manifest, target).catch((error: unknown) => errors.push(error));
      }
    };
    const left = targets.filter(({ snapshots }) => !snapshots.has(manifest.id));
    const hasSource = () => holdersAmong(this.disks, manifest.id).length > 0;
    while (left.length > 0 && !hasSource()) await copyTo(left.splice(0, 1));
    // Nodes on one server must not count on the same free space.
    const hosts = new Set(left.map(({ machine }) => machine.host));
    await Promise.all([...hosts].map((host) => copyTo(left.filter(({ machine }) => machine.host === host))));
    this.signal?.throwIfAborted();
    return errors;
  }

  async #copyTo(manifest: SnapshotManifest, target: SnapshotDisk): Promise<void> {
    const { id } = manifest;
    const isNear = ({ machine }: SnapshotDisk) => Number(machine.slot === target.machine.slot);
    const sources = holdersAmong(this.disks, id).toSorted((a, b) => isNear(b) - isNear(a));
    const direct = sources.filter((source) => !this.#blocked.has(pairOf(source, target)));
    const upload = (archive: AsyncIterable<Buffer>) => target.agent.uploadSnapshot(manifest, archive, this.signal);
    const local = () => createReadStream(this.workstation.archiveOf(id), { highWaterMark: READ_BYTES });
    const routes = [
      ...direct.map((source) => () => this.#direct(manifest, source, target)),
      ...((await this.workstation.has(id)) ? [() => upload(local())] : []),
      ...sources.map((source) => () => upload(source.agent.snapshotArchive(id))),
    ];
    let failure: unknown = new Error(`snapshot ${id} was deleted`);
    for (const route of routes) {
      try {
        await route();
        return void target.snapshots.set(id, manifest);
      } catch (error) {
        if (this.signal?.aborted || hasCode(error, 'QRT-SNAPSHOT-NO-SPACE')) throw error;
        failure = error;
      }
    }
    throw failure;
  }

  async #direct(manifest: SnapshotManifest, source: SnapshotDisk, target: SnapshotDisk): Promise<void> {
    const peerOf = ({ machine: { id, address } }: SnapshotDisk) => ({ id, address });
    await source.agent.offerSnapshot({ id: manifest.id, to: peerOf(target) });
    await target.agent.replicateSnapshot({ manifest, from: peerOf(source) }, this.signal).catch((error: unknown) => {
      if (hasCode(error, 'QRT-AGENT')) this.#blocked.add(pairOf(source, target));
      throw error;
    });
  }
}

function pairOf(source: SnapshotDisk, target: SnapshotDisk): string {
  return `${source.machine.id} ${target.machine.id}`;
}
