import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Test files that take minutes: if one started last, it would run alone at the end. Their size does not show this. */
const LONG = [
  'property/laws',
  'e2e/troubles/hour',
  'e2e/troubles/each',
  'e2e/mistakes/servers',
  'e2e/own-machines',
  'e2e/mistakes/local',
  'e2e/snapshot-and-shares',
  'e2e/day-two',
  'e2e/secret-restore',
  'e2e/crash/smoke',
  'e2e/review/lab',
  'e2e/scale',
  'e2e/outage',
  'e2e/crash/lost-reply',
  'e2e/rollback',
  'e2e/shamir',
  'e2e/repair',
  'e2e/create',
];

/** Vitest's own order, but within a group of projects the long files come first; the rest goes by size. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    return sorted.toSorted((a, b) => groupOf(a) - groupOf(b) || rankOf(a) - rankOf(b));
  }
}

function groupOf({ project }: TestSpecification): number {
  return project.config.sequence.groupOrder;
}

function rankOf({ moduleId }: TestSpecification): number {
  const rank = LONG.findIndex((name) => moduleId.endsWith(`test/${name}.test.ts`));
  return rank === -1 ? LONG.length : rank;
}
