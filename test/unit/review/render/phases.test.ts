import { describe, expect, it } from 'vitest';
import type { SafeText } from '../../../../src/review/mask/safe-text.js';
import { chartOf } from '../../../../src/review/render/html/quorum.js';
import { phasesOf } from '../../../../src/review/render/phases.js';
import { votesText } from '../../../../src/review/render/votes.js';
import { reviewReal } from '../../../support/review/review.js';

const moment = (what: string, voters: number | null, quorum: number | null, tolerance: number | null) => ({
  what: what as SafeText,
  voters,
  quorum,
  tolerance,
});

describe('the steps of an apply', () => {
  it('are grouped as long as the figures stay the same', () => {
    const phases = phasesOf([
      moment('now', 3, 2, 1),
      moment('join d — d is new', 3, 2, 1),
      moment('promote — it is verified', 4, 3, 1),
      moment('remove a — it is old', 3, 2, 1),
    ]);
    expect(phases.map(({ what, voters }) => [what, voters])).toEqual([
      ['now … join d (2 steps)', 3],
      ['promote', 4],
      ['remove a', 3],
    ]);
  });

  it('keep all figures of a real upgrade when they are grouped', () => {
    const { moments } = reviewReal('lab-upgrade').quorum[0] ?? { moments: [] };
    const phases = phasesOf(moments);
    const steps = phases.map(({ what }) => Number(/\((\d+) steps\)$/.exec(what)?.[1] ?? 1));
    expect(steps.reduce((sum, count) => sum + count, 0)).toBe(moments.length);
    expect(phases.map(({ voters }) => voters)).toEqual([3, 6, 5, 4, 3]);
  });
});

describe('the votes of a moment', () => {
  it.each([
    [moment('', 3, 2, 1), '●●○ 3'],
    [moment('', 3, 2, 0), '●●✕ 3'],
    [moment('', 3, 2, -2), '✕✕✕ 3'],
    [moment('', null, null, null), '?'],
    [moment('', 40, 21, 19), '40'],
    [moment('', 0, null, null), '0'],
  ])('are drawn: %j as %s', (one, drawn) => {
    expect(votesText(one)).toBe(drawn);
  });
});

describe('the chart of voters', () => {
  it('marks where there are fewer live voters than the quorum', () => {
    expect(chartOf([moment('a', 3, 2, 1), moment('b', 3, 2, -1)])).toContain('class="lost"');
    expect(chartOf([moment('a', 3, 2, 1), moment('b', 6, 4, 2)])).not.toContain('class="lost"');
  });

  it('is left out when the plan does not give all figures, or when they never change', () => {
    expect(chartOf([moment('a', 3, 2, 1), moment('b', null, null, null)])).toBe('');
    expect(chartOf([moment('a', 3, 2, 1), moment('b', 3, 2, 1)])).toBe('');
    expect(chartOf([moment('a', 3, 2, 1)])).toBe('');
  });
});
