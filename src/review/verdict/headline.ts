import { counted, joined, listed, type SafeText, say } from '../mask/safe-text.js';
import { type Counts, type Decision, engineChange, type Finding, type QuorumVerdict } from '../model.js';
import { isRefused } from './failed-plan.js';

/** The whole review in one line, worst news first. */
export function headlineOf(
  decision: Decision,
  counts: Counts,
  findings: readonly Finding[],
  quorum: readonly QuorumVerdict[],
): SafeText {
  const refused = isRefused(findings);
  // A refused plan ends at its error, so its counts mean nothing.
  const parts = refused ? [] : [summaryOf(counts)];
  const kept = quorum.filter(({ verdict }) => verdict !== 'untouched');
  const first = kept[0];
  if (first !== undefined && (first.verdict === 'kept' || first.verdict === 'bootstrap')) parts.unshift(first.headline);
  // A finding about an edit names it already.
  const edits = first && !refused ? (engineHeadline(first) ?? (decision === 'changes' ? editsOf(first) : null)) : null;
  if (edits !== null) parts.unshift(edits);
  if (decision !== 'nothing' && decision !== 'changes') {
    const worst = findings.filter(
      ({ severity, acknowledged }) => severity === decision && (acknowledged === null || decision === 'unclear'),
    );
    const title = worst[0] === undefined ? say`acknowledged findings` : titleOf(worst[0], quorum.length > 1);
    const more = worst.length > 1 ? say` (and ${counted(worst.length - 1, 'other finding')})` : say``;
    if (edits?.split(', ').every((part) => title.includes(part))) parts.shift();
    parts.unshift(say`${title}${more}`);
  }
  return joined(parts, ' · ');
}

/** Whether the cluster moves between Vault and OpenBao. */
export function changesProduct({ engine: { before, after } }: QuorumVerdict): boolean {
  return before !== null && after !== null && before.split(' ')[0] !== after.split(' ')[0];
}

/** "openbao 2.7.1 → 2.7.2", or "vault 1.21.3 → openbao 2.7.2, no way back"; null when the engine stays. */
export function engineHeadline(cluster: QuorumVerdict): SafeText | null {
  const change = engineChange(cluster.engine);
  return change !== null && changesProduct(cluster) ? say`${change}, no way back` : change;
}

function editsOf({ stack_changes: edits = [] }: QuorumVerdict): SafeText | null {
  return edits.length === 0
    ? null
    : listed(
        edits.map(({ summary }) => summary),
        1,
      );
}

/** The title with its address. With only one cluster, findings about quorum need no address. */
function titleOf(finding: Finding, manyClusters: boolean): SafeText {
  return finding.area === 'quorum' && !manyClusters ? finding.title : withSubject(finding);
}

/** The title of a finding with its address, for places that do not show the address separately. */
export function withSubject({ project, address, title }: Pick<Finding, 'project' | 'address' | 'title'>): SafeText {
  const named = address === null || title.includes(address) ? title : say`${address}: ${title}`;
  return project === undefined ? named : say`${project}: ${named}`;
}

/** The counts in words: "4 to create, 1 to update, 3 to destroy (all replaced)". */
export function summaryOf(counts: Counts): SafeText {
  const parts: SafeText[] = [];
  if (counts.create > 0) parts.push(say`${counts.create} to create`);
  if (counts.update > 0) parts.push(say`${counts.update} to update`);
  const { destroy, replace } = counts;
  if (destroy > 0)
    parts.push(replace === 0 ? say`${destroy} to destroy` : say`${destroy} to destroy (${replaced(counts)})`);
  else if (replace > 0) parts.push(say`${replace} replaced`);
  if (counts.forget > 0) parts.push(say`${counts.forget} to forget`);
  if (counts.import > 0) parts.push(say`${counts.import} to import`);
  if (counts.move > 0) parts.push(say`${counts.move} moved`);
  if (counts.read > 0) parts.push(say`${counts.read} to read`);
  if (counts.deferred > 0) parts.push(say`${counts.deferred} deferred`);
  if (counts.actions > 0) parts.push(counted(counts.actions, 'action'));
  if (counts.outputs > 0) parts.push(counted(counts.outputs, 'output changes', 'outputs change'));
  return parts.length === 0 ? say`no changes` : joined(parts, ', ');
}

/** Replaced objects also count as destroyed, so that nobody overlooks their destruction. */
function replaced({ destroy, replace }: Counts): SafeText {
  return destroy === replace ? say`all replaced` : say`${replace} replaced`;
}
