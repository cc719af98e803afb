// Data in a format that only a newer Quorate knows is refused, and never taken for damage (decision 082).
import * as z from 'zod';
import { QuorateError } from './errors.js';

const newerFormat = z.object({ schema: z.number().gt(1) });

/** For the files outside the store. All of them have version 1, also those without `schema`. */
export function isNewerFormat(document: unknown): boolean {
  return newerFormat.safeParse(document).success;
}

/** @param alternative a sentence about another way out */
export function writtenByNewer(name: string, detail = 'this one cannot read its format', alternative = '') {
  const fix =
    'Do not edit or delete it. Pull the project and install its packages (`npm ci`), or install the latest Quorate.';
  return new QuorateError(
    'QRT-OLDER-QUORATE',
    `${name} was written by a newer Quorate: ${detail}`,
    `${fix} ${alternative}`.trimEnd(),
  );
}
