import { type WaitOptions, waitUntil } from '../../lib/index.js';
import { deployCommand, QuorateError } from '../../schema/index.js';
import type { ClusterAccess, MachineView } from '../access.js';
import { hasLeft } from '../model/index.js';
import { OpStateStore } from '../op-state-store.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';
import { snapshotDisks } from './disks.js';
import { type HandOver, handOverSnapshots, type StrandedSnapshot } from './hand-over.js';

/**
 * Returns once this running machine has the last copy of no retained snapshot, so that it may be destroyed (law 18).
 *
 * @param options how long to wait for agents that do not answer
 * @throws QuorateError `QRT-SNAPSHOT-LAST-COPY`
 */
export async function saveLastCopies(
  access: Pick<ClusterAccess, 'store' | 'platform' | 'snapshots'>,
  spec: Pick<ClusterSpec, 'environment' | 'snapshots'>,
  { id, claimed }: Pick<MachineView, 'id' | 'claimed'>,
  options: WaitOptions & Pick<HandOver, 'progress'>,
): Promise<void> {
  const opState = await new OpStateStore(access.store).read();
  const { dissolved, lastServers, declaredLost, discardedSnapshots } = opState;
  const members = dissolved ? [] : lastServers.map((server) => server.id).filter((member) => member !== id);
  const isAsked = (machine: MachineView) =>
    machine.id === id || (members.includes(machine.id) && machine.state === 'running');
  const mustAnswer = (claimed || hasLeft(opState, id)) && members.length > 0 && !declaredLost.includes(id);
  const ask = async () => {
    const { disks, silent } = await snapshotDisks(access.platform, isAsked);
    const isIncomplete = silent.includes(id) || (silent.length > 0 && disks.length === 1);
    return mustAnswer && isIncomplete ? undefined : disks;
  };
  const disks = await waitUntil(ask, options);
  if (disks === undefined) {
    throw new QuorateError(
      'QRT-SNAPSHOT-LAST-COPY',
      `${id} is kept, because it may have the last copy of a snapshot: its agent, or that of every member, does not answer`,
      `Repeat the command when they answer. To give up the disk of ${id}, stop that machine first.`,
    );
  }
  const stranded = await handOverSnapshots({ access, disks, members, keep: spec.snapshots?.keep ?? null, ...options });
  const unapproved = stranded.filter((one) => !discardedSnapshots.includes(one.id));
  if (unapproved.length > 0) throw lastCopyError(spec.environment, id, unapproved);
}

function lastCopyError(environment: string, machine: string, stranded: readonly StrandedSnapshot[]) {
  const pull = `\`quorate snapshot pull ${environment} ID --to DIRECTORY\` saves one`;
  const deploy = deployCommand(environment);
  return new QuorateError(
    'QRT-SNAPSHOT-LAST-COPY',
    `${machine} is kept, because no member has these snapshots: ${stranded.map(({ id }) => id).join(', ')} (${stranded[0]?.reason})`,
    stranded.every(({ needsSpace }) => needsSpace)
      ? `Free disk space on the members, and run \`${deploy}\`. Its plan lists the snapshots that are deleted if they still do not fit; ${pull}.`
      : `Fix the cause, and repeat the command. ${pull}, and \`quorate snapshot prune ${environment}\` with lower counts deletes the oldest.`,
  );
}
