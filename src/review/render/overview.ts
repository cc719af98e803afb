// The first screen of every report: what changes, what clients notice, what cannot be undone, and what to approve.
import { describeStep, type SealType, type Step, spareVoters } from '../../schema/index.js';
import { counted, type SafeText, say } from '../mask/safe-text.js';
import { engineChange, type Finding, type QuorumVerdict, type Review } from '../model.js';
import { changesProduct, engineHeadline } from '../verdict/headline.js';

/** What an apply does to one cluster. */
export interface Overview {
  /** For example `prod: openbao 2.7.1 → 2.7.2, blue/green`. */
  readonly title: SafeText;
  readonly rows: readonly Row[];
}

interface Row {
  readonly label: string;
  readonly lines: readonly SafeText[];
}

const MOST_CLUSTERS = 20;
const MOST_LINES = 12;

/** The overviews of the clusters that change. A failed plan changes none. */
export function overviewsOf({ quorum, plan }: Review): Overview[] {
  if (plan.errored) return [];
  return quorum
    .filter(({ verdict, stack_changes: edits = [] }) => verdict !== 'untouched' || edits.length > 0)
    .slice(0, MOST_CLUSTERS)
    .map(overviewOf);
}

function overviewOf(cluster: QuorumVerdict): Overview {
  const edits = (cluster.stack_changes ?? []).filter(({ option }) => option !== 'engine');
  const summaries = edits.map(({ summary }) => summary);
  const subject = subjectOf(cluster, summaries);
  const rows: Row[] = [
    { label: 'changes', lines: summaries.filter((summary) => summary !== subject) },
    { label: 'settings', lines: cluster.settings ?? [] },
    { label: 'nodes', lines: [cluster.headline, ...restartsOf(cluster)] },
    { label: 'clients', lines: impactOf(cluster) },
    { label: 'one-way', lines: [...lossesOf(cluster), ...edits.flatMap(({ irreversible }) => irreversible ?? [])] },
  ];
  return {
    title: say`${cluster.environment ?? cluster.cluster}: ${subject}${strategyOf(cluster)}`,
    rows: rows.filter(({ lines }) => lines.length > 0).map(({ label, lines }) => ({ label, lines: limited(lines) })),
  };
}

function limited(all: readonly SafeText[]): SafeText[] {
  const lines = [...new Set(all)];
  return lines.length <= MOST_LINES
    ? lines
    : [...lines.slice(0, MOST_LINES), say`and ${lines.length - MOST_LINES} more`];
}

function subjectOf(cluster: QuorumVerdict, [first, ...more]: readonly SafeText[]): SafeText {
  const { verdict, engine, voters, machines } = cluster;
  if (verdict === 'destroyed') return say`destroy`;
  if (verdict === 'bootstrap') return engine.after === null ? say`first deploy` : say`first deploy of ${engine.after}`;
  const upgrade = engineHeadline(cluster);
  if (upgrade !== null) return upgrade;
  if (first !== undefined) return more.length === 0 ? first : counted(more.length + 1, 'change');
  if (voters.before !== null && voters.after !== null && voters.before !== voters.after)
    return say`${voters.before} → ${voters.after} nodes`;
  if (votersDown(cluster) > 0) return say`repair`;
  return machines.some(({ fate }) => fate !== 'keep' && fate !== 'update')
    ? say`machines change`
    : say`update in place`;
}

function votersDown({ moments: [now] }: QuorumVerdict): number {
  return now?.voters && now.quorum ? now.voters - now.quorum - spareVoters(now) : 0;
}

/** Terraform's plan holds steps as text only. These patterns come from the table that has written it. */
const STEPS = {
  join: patternOf({ type: 'join', node: '.*', leader: '', nonVoter: false }),
  remove: patternOf({ type: 'remove', node: '.*' }),
  restart: patternOf({ type: 'restart', node: '.*' }),
  stepDown: patternOf({ type: 'step-down', node: '.*' }),
  restore: patternOf({ type: 'restore', snapshot: '.*' }),
  migrateSeal: patternOf({ type: 'migrate-seal', node: '.*', from: '', to: '.*' as SealType }),
};

function patternOf(step: Step): RegExp {
  return new RegExp(`^${describeStep(step)}`);
}

/** Positions of the steps of one kind in the membership plan. */
function positions({ membership_plan: steps }: QuorumVerdict, kind: keyof typeof STEPS): number[] {
  return (steps ?? []).flatMap(({ step }, index) => (STEPS[kind].test(step) ? [index] : []));
}

function replacesAll({ verdict, machines }: QuorumVerdict): boolean {
  return (
    verdict === 'kept' &&
    machines.some(({ fate }) => fate === 'replace') &&
    machines.every(({ fate }) => fate !== 'keep' && fate !== 'update')
  );
}

function strategyOf(cluster: QuorumVerdict): SafeText {
  const [joins, removals] = [positions(cluster, 'join'), positions(cluster, 'remove')];
  if (!replacesAll(cluster) || joins.length === 0) return say``;
  const alternates = removals.some((at) => joins.some((join) => join < at) && joins.some((join) => join > at));
  return alternates ? say`, one node at a time` : say`, blue/green`;
}

function restartsOf(cluster: QuorumVerdict): SafeText[] {
  const { length } = positions(cluster, 'restart');
  return length < 2 ? [] : [say`${length} restarts, one at a time`];
}

function impactOf(cluster: QuorumVerdict): SafeText[] {
  const stated = (cluster.stack_changes ?? []).flatMap(({ client_impact }) => client_impact ?? []);
  const interruption = interruptionOf(cluster);
  if (interruption !== null) return [...stated, interruption];
  return stated.length === 0 && cluster.verdict === 'kept' ? [say`no interruption is planned`] : stated;
}

/** The pause of a leadership move is measured in docs/figures.md. */
function interruptionOf(cluster: QuorumVerdict): SafeText | null {
  const { verdict, moments, voters } = cluster;
  const has = (kind: keyof typeof STEPS) => positions(cluster, kind).length > 0;
  if (verdict === 'destroyed') return cluster.empty ? null : say`every client loses access`;
  if (verdict === 'unclear') return say`interruptions are not known before the apply`;
  if (verdict === 'bootstrap') return null;
  if (cluster.leaderless) return say`requests fail until a node is active`;
  if (has('restore')) return say`requests fail while the snapshot is restored`;
  if (moments.some(({ shortfall }) => shortfall)) return say`requests fail while there is no quorum`;
  if (has('migrateSeal')) return say`writes pause while the seal migrates`;
  if (has('restart') && voters.before === 1) return say`requests fail while the only node restarts`;
  // With a peer seal, the new nodes restart to rotate its key.
  if (replacesAll(cluster) && has('restart')) return say`writes pause twice, for 1 to 2 s each, or longer under load`;
  if (has('stepDown') || replacesAll(cluster)) return say`writes pause for 1 to 2 s, or longer under load`;
  // A plan does not know which node is the leader.
  return positions(cluster, 'remove').length > votersDown(cluster) || has('restart')
    ? say`writes pause for 1 to 2 s if the leader is affected, or longer under load`
    : null;
}

function lossesOf(cluster: QuorumVerdict): SafeText[] {
  if (cluster.verdict === 'destroyed') return cluster.empty ? [] : [say`all data on the nodes is deleted`];
  if (positions(cluster, 'restore').length > 0) return [say`everything written since the restored snapshot is lost`];
  if (engineChange(cluster.engine) === null) return [];
  const when = changesProduct(cluster) ? say`once the new engine has led` : say`once a new node has led`;
  return [cluster.verdict === 'kept' ? say`${when}; a snapshot is taken first` : when];
}

/** Notes that hold whatever the plan changes. */
const BACKGROUND = ['QRV-ENGINE-UNSUPPORTED', 'QRV-PLAN-OLD', 'QRV-NOT-JUDGED', 'QRV-ACK-EXPIRED', 'QRV-ACK-IGNORED'];

/**
 * Separates the findings that the change causes from the notes that end a report.
 *
 * @param isBrief whether to leave out the note that an overview repeats
 */
export function splitFindings(findings: readonly Finding[], isBrief = false): { caused: Finding[]; notes: Finding[] } {
  const shown = findings.filter(
    ({ code, severity }) => !(isBrief && code === 'QRV-ENGINE-ONE-WAY' && severity === 'note'),
  );
  return {
    caused: shown.filter(({ code }) => !BACKGROUND.includes(code)),
    notes: shown.filter(({ code }) => BACKGROUND.includes(code)),
  };
}

/** Whether the order of the steps blocks the plan. */
export function needsTimeline({ findings }: Review): boolean {
  return findings.some(({ code }) => /^QRV-QUORUM-(LOST|ORDER|NO-CONVERGENCE)$/.test(code));
}
