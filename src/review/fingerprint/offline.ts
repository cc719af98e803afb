// Compares a real plan with the offline review that was approved. They cannot be equal: the review has placeholders for
// IDs, none of a provider's defaults, and slots in the order of the stack.
import { hasPlaceholder } from '../../schema/index.js';
import type { AttributeChange, Change, Review } from '../model.js';
import { withoutKeys } from '../verdict/security/references.js';

/** What the plan does beyond the review, as lines for people. */
export function excessOver(approved: Review, planned: Review): string[] {
  const unused = new Set(approved.changes);
  const ofResources = planned.changes.flatMap((change) => {
    if (isHarmless(change)) return [];
    const candidates = [...unused].filter((one) => nameOf(one) === nameOf(change) && covers(one, change));
    const excess = candidates.map((one) => change.attributes.filter((attribute) => !isReviewed(attribute, one)));
    const match = candidates.find((_, index) => excess[index]?.length === 0);
    if (match && unused.delete(match)) return [];
    return [`${change.kind} ${change.address}${excess[0] ? `: ${excess[0].map(({ path }) => path).join(', ')}` : ''}`];
  });
  const ofClusters = planned.quorum.flatMap(
    ({ cluster, stack_changes: edits = [], lowest_tolerance: lowest, headline }) => {
      const reviewed = approved.quorum.find((one) => one.cluster === cluster);
      const isKnown = ({ option, summary }: (typeof edits)[number]) =>
        reviewed?.stack_changes?.some(
          (one) => one.summary === summary || (one.option === option && hasPlaceholder(one.summary)),
        );
      const isWeaker = lowest !== null && lowest < (reviewed?.lowest_tolerance ?? 0);
      return [...edits.filter((edit) => !isKnown(edit)).map(({ summary }) => summary), ...(isWeaker ? [headline] : [])];
    },
  );
  return [...ofClusters, ...ofResources];
}

/** Reads, moves, and baking an image that this workstation does not have. */
function isHarmless({ kind, type, attributes }: Change): boolean {
  const bakesAgain = type === 'quorate_image' && kind === 'update' && attributes.every(({ path }) => path === 'id');
  return kind === 'read' || kind === 'move' || bakesAgain;
}

/** Only the state knows which server has which slot. */
export function nameOf({ address }: { readonly address: string | null }): string | null {
  return address?.startsWith('quorate_') ? withoutKeys(address) : address;
}

function covers(reviewed: Change, planned: Change): boolean {
  if (planned.deposed !== null || planned.importing !== null) return false;
  const isMilder = reviewed.kind === 'replace' && planned.kind === 'update' && !planned.type.startsWith('quorate_');
  return isMilder || (reviewed.kind === planned.kind && reviewed.order === planned.order);
}

/** They follow from other attributes, or from the slots. The cluster's edits and tolerance cover them. */
const DERIVED = [
  'id',
  'members',
  'hosts',
  'membership_plan',
  'by_address',
  'slot',
  'bake',
  'tags_all',
  'effective_labels',
  'terraform_labels',
];

function isReviewed(planned: AttributeChange, reviewed: Change): boolean {
  if (reviewed.kind === 'delete' || planned.unknown || planned.action === 'same') return true;
  if (DERIVED.includes(/^\w*/.exec(planned.path)?.[0] ?? '')) return true;
  const isOwn = reviewed.type.startsWith('quorate_');
  const same = reviewed.attributes.find(({ path }) => path === planned.path);
  if (same !== undefined) {
    const agree = (side: 'before' | 'after') => {
      if (hasPlaceholder(same[side])) return true;
      return isOwn ? same[side] === planned[side] : mayBeSame(same[side], planned[side]);
    };
    return same.unknown || same.sensitive !== planned.sensitive || (agree('before') && agree('after'));
  }
  if (isOwn) return false;
  // A new object gets its provider's defaults, and loses what the provider had computed.
  if (reviewed.kind === 'create' || (reviewed.kind === 'replace' && planned.after === null)) return true;
  return reviewed.attributes.some(({ path }) => overlap(path, planned.path));
}

/** Other providers fill in defaults, complete blocks and documents, convert numbers, and reorder lists. */
function mayBeSame(configured: string | null, planned: string | null): boolean {
  if (configured === null || /^\[?\{/.test(configured)) return true;
  const itemsOf = (text: string) =>
    text
      .replace(/["[\]]/g, '')
      .split(',')
      .sort()
      .join();
  return itemsOf(configured) === itemsOf(planned ?? '');
}

/** Whether one path leads into the other. A block is a list in a plan, and often an object in the configuration. */
function overlap(...paths: readonly [string, string]): boolean {
  const [one = '', other = ''] = paths.map((path) => `${path.replace(/\[\d+\]/g, '').replaceAll('[', '.[')}.`);
  return one.startsWith(other) || other.startsWith(one);
}
