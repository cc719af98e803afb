import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Test files that take minutes: if one started last, it would run alone at the end. Their size does not show this. */
const LONG = [
  'unit/property/laws',
  'integration/lab',
  'e2e/adopt-in-place',
  'e2e/worst-day',
  'e2e/vault-upgrade',
  'e2e/day-two',
  'e2e/nspawn',
  'e2e/seals',
  'e2e/mistakes',
  'e2e/remote-directory',
  'e2e/package',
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
