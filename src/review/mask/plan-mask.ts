import { stripVTControlCharacters } from 'node:util';
import { visible } from '../../schema/index.js';
import { toPlan } from '../plan/parse.js';
import { isRecord, isUnset } from '../value/json.js';
import { maskerOf } from './harvest/harvest.js';
import type { Masker } from './masker.js';
import { type SafeText, SENSITIVE } from './safe-text.js';
import { secretNameBeside, soundsSecret } from './sensitive-attributes.js';

/** Masks the secrets of one plan in what is said about it later: errors of its apply, and outputs. */
export interface PlanMask {
  /** Masks a message, without its colors. */
  message(text: string): SafeText;
  /** Masks an address. Ordinary words in it are left, even if a password is the same word. */
  name(address: string): SafeText;
  /** Masks an output. Parts without a secret stay as they are, because scripts read them. */
  value(output: unknown): unknown;
}

/** @param plan - its JSON form */
export function planMaskOf(plan: unknown): PlanMask {
  // Without its time, which is not a secret and may be an output.
  const masker = maskerOf({ ...toPlan(plan), timestamp: null });
  return {
    message: (text) => masker.message(stripVTControlCharacters(text)),
    name: (address) => masker.text(address),
    value: (output) => masked(output, masker),
  };
}

function masked(value: unknown, masker: Masker): unknown {
  if (typeof value === 'string' || typeof value === 'number') {
    const shown = masker.value(value);
    return shown === visible(String(value)) ? value : shown;
  }
  if (Array.isArray(value)) return value.map((item) => masked(item, masker));
  if (!isRecord(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, child]) => {
      const isSecret = secretNameBeside(value, key) !== undefined || (typeof child === 'string' && soundsSecret(key));
      return [key, isSecret && !isUnset(child) ? SENSITIVE : masked(child, masker)];
    }),
  );
}
