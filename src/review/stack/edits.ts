// The edits of a deployed cluster's stack, as its plan shows them, and their findings.
import { gainsPrefix, isOwnName } from '../../schema/index.js';
import { kindOf } from '../changes/resource-change.js';
import { type Fleet, fleetItem } from '../fleet/index.js';
import type { Masker } from '../mask/masker.js';
import { SENSITIVE, say } from '../mask/safe-text.js';
import type { StackChange } from '../model.js';
import type { PlanDocument, ResourceChange } from '../plan/format.js';
import { filled } from '../semantic/filled.js';
import { field, isRecord } from '../value/json.js';
import { anyMarked, markOf } from '../value/marks.js';
import { LONGEST_VALUE, shorten } from '../value/show.js';
import type { Draft } from '../verdict/draft.js';
import { CLOUD, cloudOptions } from './cloud.js';
import { hasNewImage } from './cluster.js';
import { camelCase, type Edit, editsAt, keysOf } from './compare.js';
import { DERIVED, type Group } from './row.js';
import { TABLE } from './table.js';

const LONGEST_SUMMARY = 160;

/**
 * Puts the edits into words, and judges them. A first deploy and a destroy have none.
 *
 * @param reported the findings of the other rules
 */
export function judgeEdits(
  plan: PlanDocument,
  fleet: Fleet,
  reported: readonly Draft[],
  masker: Masker,
): { changes: StackChange[]; findings: Draft[] } {
  const address = masker.text(fleet.clusters[0]?.raw.address ?? '');
  const codes = new Set(reported.map(({ code }) => code));
  const hasZoneFinding = reported.some((one) => one.code === 'QRV-QUORUM-ZONE' && one.address === address);
  const safe = (text: string, limit = LONGEST_VALUE) => shorten(masker.message(text), limit);
  const findings: Draft[] = [];
  const changes = editsOf(plan, fleet).map(({ option, summary: words, effects }) => {
    const summary = safe(words, LONGEST_SUMMARY);
    for (const { code, clients, reason = clients, detail } of effects) {
      if (code === undefined || (code === 'QRV-QUORUM-ZONE' && hasZoneFinding)) continue;
      const title = reason === undefined ? summary : say`${summary}: ${safe(reason)}`;
      findings.push({ code, address, title, ...(detail !== undefined && { detail: safe(detail) }) });
    }
    const textOf = (name: 'clients' | 'irreversible') =>
      safe(effects.flatMap((one) => one[name] ?? []).join('; ')) || null;
    const caused = effects.flatMap(({ code, related = [] }) => [
      ...(code ? [code] : []),
      ...related.filter((one) => codes.has(one)),
    ]);
    return {
      option: safe(option),
      summary,
      client_impact: textOf('clients'),
      irreversible: textOf('irreversible'),
      findings: [...new Set(caused)],
    };
  });
  return { changes, findings };
}

/** The same before masking. */
export function editsOf(plan: PlanDocument, { clusters: [cluster], environment }: Fleet): Edit[] {
  if (cluster === undefined || plan.errored === true) return [];
  const { before, after } = cluster.raw.change;
  if (!isRecord(before) || !isRecord(after)) return [];
  const changes = plan.resource_changes ?? [];
  const isMoving = changes.some(({ address, previous_address }) => gainsPrefix(previous_address ?? null, address));
  const belongs = (raw: ResourceChange) => {
    const own = fleetItem(raw).environment;
    if (own !== null) return own === environment;
    // Quorate tags whatever can have tags. What it removes in the deploy that moves the rest keeps its former name.
    const hasOwnName = isOwnName(raw.type, raw.name ?? '') || (isMoving && kindOf(raw) === 'delete');
    return (
      hasOwnName &&
      raw.module_address === cluster.raw.module_address &&
      !['tags', 'labels'].some((name) => field(raw.change.after ?? raw.change.before, name) !== undefined)
    );
  };
  const others = changes.filter(
    (raw) => raw.mode !== 'data' && raw.deposed == null && raw.type !== 'quorate_cluster' && belongs(raw),
  );
  const restored = others.map((raw) => withLastState(raw, plan));
  const cloud = cloudOptions(restored);
  // A lab's load balancer that is created again has no address yet. Its own row judges an edit.
  const isNewBalancer = others.some(
    (raw) => raw.type === 'quorate_load_balancer' && ['create', 'replace'].includes(kindOf(raw)),
  );
  const edits = [
    ...[cluster.raw, ...restored.filter(({ type }) => type.startsWith('quorate_'))].flatMap(editsOfResource),
    ...keysOf(CLOUD.fields).flatMap((key) => editsAt(CLOUD, { option: 'platform', ...cloud, resource: cloud }, key)),
  ].filter(({ option }) => !(isNewBalancer && option === 'address'));
  if (
    hasNewImage(before, after) &&
    !edits.some(({ option }) => /^(engine|image|platform\.(architecture|machines))\b/.test(option))
  )
    edits.push({ option: 'image', summary: 'a new image with the same engine', effects: [], row: DERIVED });
  // Every machine repeats the edit.
  return [...new Map(edits.map((edit) => [JSON.stringify([edit.summary, edit.effects]), edit])).values()];
}

/** What the refresh did not find is created again, such as an image on a new CI runner. That must hide no edit. */
function withLastState(raw: ResourceChange, plan: PlanDocument): ResourceChange {
  if (kindOf(raw) !== 'create') return raw;
  const last = plan.resource_drift?.find(({ address }) => address === raw.address)?.change;
  return last
    ? { ...raw, change: { ...raw.change, before: last.before, before_sensitive: last.before_sensitive } }
    : raw;
}

function editsOfResource({ type, change }: ResourceChange): Edit[] {
  if (!isRecord(change.before) || !isRecord(change.after)) return [];
  const group = { fields: field(TABLE, camelCase(type)) ?? {} } as Group;
  const resource = { before: change.before, after: filled(change.after, change.after_unknown) };
  return keysOf(group.fields, resource.before, resource.after).flatMap((key) => {
    const edits = editsAt(group, { option: '', ...resource, resource }, key);
    const isSensitive = [change.before_sensitive, change.after_sensitive].some((marks) =>
      anyMarked(markOf(marks, key)),
    );
    return isSensitive ? edits.map((edit) => concealed(edit, camelCase(key))) : edits;
  });
}

/** The masker knows a sensitive value as a whole, but not the parts that a row quotes. */
function concealed({ effects, row }: Edit, option: string): Edit {
  return {
    option,
    row,
    summary: `${option} changes ${SENSITIVE}`,
    effects: effects.flatMap(({ code }) => (code ? [{ code }] : [])),
  };
}
