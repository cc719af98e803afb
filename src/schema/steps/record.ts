import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { AnyStep } from './words.js';

/** A step as journals and reports keep it. Later versions may have written types and fields that this one lacks. */
export const stepRecord = z.looseObject({ type: z.string() });
export type StepRecord = z.infer<typeof stepRecord>;

/** Whether a record is of exactly this step. */
export function isStep(record: StepRecord, step: AnyStep): boolean {
  return isDeepStrictEqual({ ...record }, { ...step });
}

/** Whether a record is of a step of this type. */
export function isOfType(record: StepRecord | null | undefined, type: AnyStep['type']): boolean {
  return record?.type === type;
}
