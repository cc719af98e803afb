import { parseEmbedded } from '../value/embedded.js';
import { endOfString } from '../value/exact.js';
import { isRecord, type JsonRecord } from '../value/json.js';

/** A JSON object in a longer text. */
export interface Found {
  readonly value: JsonRecord;
  /** The project that Terragrunt names before it; null when there is none. */
  readonly label: string | null;
}

/** The byte-order mark of a file that was appended to another, and the time before each line of a raw log from GitHub. */
const STAMP = /^\uFEFF?(?:\d{4}-\d\d-\d\dT[\d:.]+Z\s)?/;

/** What Terragrunt puts before a line of Terraform: `12:00:00.000 STDOUT [app] terraform: `, or only `[app] `. */
const LABEL = /^(?:(?:[\d:.]{8,15}\s+)?STDOUT\s+(?:\[([^\]\n]+)\]\s+)?(?:[^\s{]+:\s+)?|\[([^\]\n]+)\]\s+)(?=\{)/;
const LONGEST_LABEL = 400;

/** The search ends after this many objects: a log of `terraform plan -json` has one on each line. */
const MOST = 10_000;

/** How a plan begins. Inside a complete plan, its prior state begins like this, too. */
const PLAN_BEGINS = /\{\s*"format_version"/;

/** Lines in which the wrapper of `setup-terraform` repeats the plan for the runner. */
const ECHO = /(?:::debug::|##\[debug\]|::set-output ).*/g;

/** What a longer text holds. */
export interface Objects {
  readonly found: readonly Found[];
  /** Whether a plan begins outside of these objects: it is cut off, broken, or in the middle of a line. */
  readonly hasUnreadPlan: boolean;
}

/**
 * JSON objects in a longer text, each at the beginning of a line or right behind another. CI wrappers print the command
 * before a plan and debugging notes after it, and `terraform plan -json` prints a log.
 *
 * The search also ends at an object that is not complete, such as a plan that was cut off.
 */
export function objectsIn(text: string): Objects {
  const found: Found[] = [];
  const skipped: string[] = [];
  let [at, read] = [0, 0];
  while (at < text.length && found.length < MOST) {
    const { begin, label } = afterPrefix(text, at);
    const end = text[begin] === '{' ? endOfObject(text, begin) : begin;
    if (end < 0) break;
    const value = end > begin ? parseEmbedded(text.slice(begin, end)) : undefined;
    if (isRecord(value)) {
      found.push({ value, label });
      skipped.push(text.slice(read, begin));
      read = end;
    }
    at = isRecord(value) ? end : text.indexOf('\n', end) + 1 || text.length;
  }
  const lines = [...skipped, text.slice(read)].map((part) => part.replace(ECHO, ''));
  return { found, hasUnreadPlan: lines.some((part) => PLAN_BEGINS.test(part)) };
}

/** Skips time and project. */
function afterPrefix(text: string, at: number): { readonly begin: number; readonly label: string | null } {
  const stamped = at + (STAMP.exec(text.slice(at, at + 40))?.[0].length ?? 0);
  const named = LABEL.exec(text.slice(stamped, stamped + LONGEST_LABEL));
  return { begin: stamped + (named?.[0].length ?? 0), label: named?.[1] ?? named?.[2] ?? null };
}

/** Position after the closing brace of the object that begins here; -1 when the object is not complete. */
function endOfObject(text: string, begin: number): number {
  const sign = /["{}]/g;
  sign.lastIndex = begin;
  let depth = 0;
  for (let match = sign.exec(text); match !== null; match = sign.exec(text)) {
    if (match[0] === '"') sign.lastIndex = endOfString(text, match.index);
    else depth += match[0] === '{' ? 1 : -1;
    if (depth === 0) return match.index + 1;
  }
  return -1;
}
