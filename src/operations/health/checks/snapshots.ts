import { counted, nodeCaFix } from '../../../lib/index.js';
import { listenerOf, type SnapshotState } from '../../../schema/index.js';
import { agentFindings } from '../agents.js';
import type { Check, ClusterObservation } from '../check.js';
import { BACKUP, CLUSTER, node, ok, type Problem, unknown } from '../finding.js';

/** A leader change may skip one snapshot, but not two. */
const PERIODS = 2;
/** Added to the periods: time to take a snapshot and to notice it. */
const SPARE_MS = 60_000;

/** Whether snapshots are taken, replicated and copied on schedule, and what they show. */
export const snapshots: Check<'cluster'> = {
  name: 'snapshots',
  observes: 'cluster',
  run: (observed) => [
    observed.report.leader === null ? unknown('no leader answers') : ok(),
    ...unreplicated(observed),
    ...ofLeader(observed),
    ...agentFindings(observed, 'snapshots'),
  ],
};

function ofLeader({ spec: { snapshots: schedule, environment }, report, now }: ClusterObservation): Problem[] {
  const state = report.snapshots;
  if (!schedule || !state) return [];
  return [
    ...late(schedule.every, state, environment, now),
    ...uncopied(state),
    ...unsaved(state, environment),
    ...unrecorded(state, environment),
  ];
}

function late(every: number, { newest, failure }: SnapshotState, environment: string, now: number): Problem[] {
  const age = newest === null ? null : now - Date.parse(newest);
  const isLate = age === null ? failure !== null : age > PERIODS * every * 1000 + SPARE_MS;
  if (!isLate) return [];
  const how =
    age === null ? 'no snapshot was ever taken' : `the newest snapshot is ${Math.round(age / 60_000)} min old`;
  const why = failure === null ? '' : `; the last attempt failed: ${failure.reason}`;
  return [
    {
      code: 'QRT-SNAPSHOT-STALE',
      severity: 'error',
      subject: BACKUP,
      message: `${how}, and one was wanted every ${every} s${why}`,
      fix: `Fix the cause, and take one now: quorate snapshot take ${environment}. \`quorate logs ${environment}\` shows every attempt.`,
    },
  ];
}

/** Engines whose secrets would be lost if another node led. */
function unsaved({ unsaved: count = 0 }: SnapshotState, environment: string): Problem[] {
  if (count === 0) return [];
  return [
    {
      code: 'QRT-SECRETS-UNSAVED',
      severity: 'error',
      subject: CLUSTER,
      message: `only the leader can read the secrets of ${count} key-value engines: they would be lost with its leadership`,
      fix: `Restart no node. \`quorate node step-down ${environment}\` refuses, and lists the engines and the command that saves them.`,
    },
  ];
}

function unrecorded({ record_failure: failure, unrecorded: ids = [] }: SnapshotState, environment: string): Problem[] {
  const warning = { code: 'QRT-SNAPSHOT-UNRECORDED', severity: 'warning', subject: BACKUP } as const;
  const take = `\`quorate snapshot take ${environment}\``;
  if (failure !== undefined) {
    const message = `the newest snapshot has no recovery record, and may open only with the seal's key: ${failure.reason}`;
    return [
      { ...warning, message, fix: `Finish or cancel a rekey that has begun, or fix the cause. Then run ${take}.` },
    ];
  }
  if (ids.length === 0) return [];
  return [
    {
      ...warning,
      message: `only the seal's key opens ${counted(ids.length, 'retained snapshot')}, because no recovery record has the root key; the newest is ${ids[0]}`,
      fix: `Run ${take}: its record opens all with the current root key. Keep the seal's key until the others have expired.`,
    },
  ];
}

function uncopied({ uncopied: count, copy_failure: failure }: SnapshotState): Problem[] {
  if (failure === null) return [];
  return [
    {
      code: 'QRT-SNAPSHOT-UNCOPIED',
      severity: 'error',
      subject: BACKUP,
      message: `${count ? `${count} snapshots have no copy in object storage` : 'the copies cannot be checked'}: ${failure.reason}`,
      fix: `${nodeCaFix(failure.reason) ?? 'Fix the cause.'} The snapshots stay on the machine while its disk has space, and are copied as soon as that works.`,
    },
  ];
}

/** Nodes with retained snapshots that would be lost with their disk. */
function unreplicated({ observation: { nodes }, spec: { environment } }: ClusterObservation): Problem[] {
  return nodes.flatMap(({ machine, status }) => {
    if (status?.unreplicated_snapshots === undefined) return [];
    const { count, reason } = status.unreplicated_snapshots;
    return {
      code: 'QRT-SNAPSHOT-UNREPLICATED',
      severity: 'error',
      subject: node(machine.id),
      message: `only ${machine.id} has ${count} of the retained snapshots${reason === null ? '' : ` (${reason})`}`,
      fix: `The other nodes need free disk space, and access to its TCP port ${listenerOf(machine.address, 'peers').port}. \`quorate logs ${environment}\` shows their attempts.`,
    };
  });
}

export const CHECKS = [snapshots];
