import { isNewerFormat, QuorateError, writtenByNewer } from '../../schema/index.js';
import { Masker } from '../mask/masker.js';
import { type Review, review } from '../model.js';
import { assertDepth } from '../plan/depth.js';
import { isRecord } from '../value/json.js';

/** The review as JSON, in the published schema: what `JSON.stringify(value, null, 2)` writes, in parts. */
export function* renderJson(value: Review): Generator<string> {
  let before = '{\n';
  for (const [key, member] of Object.entries(value)) {
    if (member === undefined) continue;
    yield `${before}  ${JSON.stringify(key)}: `;
    before = ',\n';
    if (!Array.isArray(member) || member.length === 0) {
      // Inside a list, the value gets the indentation that it needs here.
      yield JSON.stringify([member], null, 2).slice('[\n  '.length, -'\n]'.length);
      continue;
    }
    for (const [index, item] of member.entries()) {
      yield `${index === 0 ? '[' : ','}\n    `;
      yield JSON.stringify([[item]], null, 2).slice('[\n  [\n    '.length, -'\n  ]\n]'.length);
    }
    yield '\n  ]';
  }
  yield '\n}\n';
}

/** True for a review that `--format json` wrote, as opposed to a plan. */
export function isReviewJson(json: unknown): boolean {
  return isRecord(json) && 'schema' in json && 'fingerprint' in json && 'findings' in json;
}

/**
 * Reads a review back.
 *
 * The file may come from somebody else, so everything that looks like a secret is masked again. Renderers escape the
 * texts as usual.
 *
 * @throws QuorateError `QRT-REVIEW-FILE` when the file is not a review of this version; `QRT-OLDER-QUORATE`
 */
export function toReview(json: unknown): Review {
  assertDepth(json);
  if (isNewerFormat(json)) throw writtenByNewer('the review');
  const parsed = review.safeParse(masked(json, new Masker([])));
  if (parsed.success) return parsed.data;
  const issue = parsed.error.issues[0];
  throw new QuorateError(
    'QRT-REVIEW-FILE',
    `cannot read the review: ${issue?.path.join('.') || 'the document'}: ${issue?.message ?? 'unreadable'}`,
    'Pass a file that `quorate review --format json` of the same version wrote.',
  );
}

function masked(value: unknown, masker: Masker): unknown {
  if (typeof value === 'string') return masker.text(value);
  if (Array.isArray(value)) return value.map((item) => masked(item, masker));
  if (!isRecord(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, child]) => [key, masked(child, masker)]));
}
