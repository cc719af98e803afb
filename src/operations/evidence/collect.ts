import type { Environment } from '../../environment/index.js';
import { readHistory, who } from '../../state/index.js';
import { allDrills } from '../drills/restore-record.js';
import { readLosses, readPastLosses } from '../heal/losses.js';
import { type Evidence, evidenceOf } from './evidence.js';

/**
 * Collects the evidence of one year from the environment's store. Changes nothing, and asks no machine.
 *
 * @returns undefined when no operation was ever recorded
 */
export async function collectEvidence({ name, store }: Environment, year: number): Promise<Evidence | undefined> {
  const [operations, drills, losses, { lost }] = await Promise.all([
    readHistory(store),
    allDrills(store),
    readPastLosses(store),
    readLosses(store),
  ]);
  if (operations.length === 0) return undefined;
  return evidenceOf(
    { operations, drills, losses, lost },
    { environment: name, year, collector: who(), now: new Date() },
  );
}
