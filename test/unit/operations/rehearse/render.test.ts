import { expect, test } from 'vitest';
import { rehearsalMarkdown, rehearsalPage } from '../../../../src/operations/rehearse/render.js';
import type { RehearsalReport } from '../../../../src/operations/rehearse/report.js';

const MARKUP = '<img src=x> [link](https://example.com)';
const report: RehearsalReport = {
  schema: 1,
  when: '2026-12-25T00:00:00.000Z',
  verdict: 'breaks',
  from: 'vault@1.19.0',
  to: 'vault@1.21.4',
  snapshot: { index: 1, bytes: 1, entries: 1, nodes: 3, seal: { type: 'shamir', shares: 5, threshold: 3 } },
  fence: { interfaces: ['lo'], reaches: [], refused: 3 },
  runs: [],
  tried: {},
  breaks: [{ release: 'vault@1.21.4', kind: 'policy', subject: `a\`${MARKUP}`, reason: MARKUP, cure: 'Correct it.' }],
  untried: [],
  notes: [],
  changelog: [{ release: 'vault@1.20.0', text: MARKUP, concerns: [] }],
  steps: [],
};

test('names of a cluster and texts of a changelog bring no markup into a report', () => {
  expect(rehearsalPage(report).match(/&#60;img/g)).toHaveLength(3);
  expect(rehearsalPage(report)).not.toContain('<img');
  expect(rehearsalMarkdown(report).match(/\\<img src=x\\> \\\[link\\\]/g)).toHaveLength(3);
});
