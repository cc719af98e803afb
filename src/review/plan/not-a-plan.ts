import { QuorateError } from '../../schema/index.js';
import type { JsonRecord } from '../value/json.js';

const FIX =
  'Make a plan with `terraform plan -out PLANFILE`, then pass the output of `terraform show -json PLANFILE`, or the plan file itself.';

/** The error for an input that is not a plan. */
export function notAPlan(what: string, fix = FIX): QuorateError {
  return new QuorateError('QRT-REVIEW-NOT-A-PLAN', `cannot read the plan: ${what}`, fix);
}

/** The error for several plans of which one cannot be read: a verdict on the others would hide its changes. */
export function partlyRead(complete: number): QuorateError {
  return new QuorateError(
    'QRT-REVIEW-TRUNCATED',
    `the input has several plans, and only ${complete} of them can be read: another is cut off or mixed with other output`,
    'Write each plan to a separate file, and pass them all: `quorate review plans/*.json`.',
  );
}

const OF_A_STATE = new Set(['format_version', 'terraform_version', 'values', 'checks']);

/** True for the state, which `terraform show -json` prints when no plan file is named. */
export function isStateOutput(json: JsonRecord): boolean {
  return 'format_version' in json && Object.keys(json).every((key) => OF_A_STATE.has(key));
}

/**
 * The error for a text that is not JSON.
 *
 * @param reason - message of the parser. It quotes the text around the error, which may be a secret: only the position is
 * kept.
 */
export function whyUnreadable(text: string, reason: string): QuorateError {
  if (!text.includes('{"') && !text.startsWith('{')) {
    return notAPlan('the input is not JSON; reports for people are never parsed');
  }
  const position = positionIn(text, reason);
  if (position !== undefined && hasLostQuote(text, position)) {
    return notAPlan(
      'PowerShell changed letters that are not English, and a quotation mark was lost with them',
      'Pass the plan file itself, or write the JSON without PowerShell: `cmd /c "terraform show -json PLANFILE > plan.json"`.',
    );
  }
  if (/end of JSON input|Unterminated/i.test(reason) || (position ?? 0) >= text.length - 1) {
    return new QuorateError(
      'QRT-REVIEW-TRUNCATED',
      `the plan ends in the middle of a value, after ${text.length} characters`,
      'Write the plan again: the command that made it was cut off, or the disk is full.',
    );
  }
  return notAPlan(`the JSON is broken at ${position === undefined ? 'an unknown position' : `position ${position}`}`);
}

/** Where the parser stopped. For some errors it gives no number, and quotes ten characters before the place instead. */
function positionIn(text: string, reason: string): number | undefined {
  const position = /position (\d+)/.exec(reason)?.[1];
  if (position !== undefined) return Number(position);
  const quoted = /^Unexpected token .{1,4}, \.{3}"([\s\S]+)"(?:\.{3})? is not valid/u.exec(reason)?.[1];
  const start = quoted === undefined ? -1 : text.indexOf(quoted);
  return start < 0 ? undefined : start + 10;
}

/**
 * True when the last string before the error continues behind letters that are not English, over the end of its object.
 *
 * PowerShell reads the output of programs in the encoding of its console. In those of East Asia, the last byte of a letter
 * in UTF-8 and the quotation mark behind it become one letter.
 */
function hasLostQuote(text: string, position: number): boolean {
  if (!/[\]}]\s*$/.test(text)) return false;
  const end = text.lastIndexOf('"', position - 1);
  const string = text.slice(text.lastIndexOf('"', end - 1) + 1, position);
  return /(?:[^\0-\x7f]|\?)\s*[\]},:]/.test(string);
}
