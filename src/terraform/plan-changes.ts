// What a plan does to each resource, from its JSON form.
import * as z from 'zod';

/** Values that are unknown until the apply are missing. */
const values = z.record(z.string(), z.unknown()).nullable().default(null);

const resourceChange = z.object({
  address: z.string(),
  mode: z.string().default('managed'),
  type: z.string(),
  index: z.union([z.string(), z.number()]).optional(),
  /** Set for an object that was replaced by another one and is still there. */
  deposed: z.string().optional(),
  change: z.object({ actions: z.array(z.string()), before: values, after: values }),
});
export type ResourceChange = z.output<typeof resourceChange>;

const changes = z.array(resourceChange).default([]);

/** Has an entry for each resource of the stack, also for one that stays as it is. */
export function changesIn(json: unknown): readonly ResourceChange[] {
  return z.object({ resource_changes: changes }).parse(json).resource_changes;
}

/** What the refresh has found. */
export function driftIn(json: unknown): readonly ResourceChange[] {
  return z.object({ resource_drift: changes }).parse(json).resource_drift;
}
