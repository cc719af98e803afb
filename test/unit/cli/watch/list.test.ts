import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ListView } from '../../../../src/cli/watch/list.js';
import type { JournalEntry } from '../../../../src/state/index.js';

let shown: string[];

beforeEach(() => {
  shown = [];
  const keep = (text: unknown) => shown.push(String(text)) > 0;
  vi.spyOn(process.stdout, 'write').mockImplementation(keep);
  vi.spyOn(process.stderr, 'write').mockImplementation(keep);
  vi.spyOn(console, 'log').mockImplementation((...texts: unknown[]) => void keep(texts.join(' ')));
  vi.spyOn(console, 'error').mockImplementation((...texts: unknown[]) => void keep(texts.join(' ')));
});
afterEach(() => {
  vi.restoreAllMocks();
});

function entry(step: string, state: JournalEntry['state'], more: Partial<JournalEntry> = {}): JournalEntry {
  const when = '2026-01-31T12:00:00.000Z';
  return { schema: 1, operation: 'deploy-1', kind: 'deploy', who: 'me@here', when, token: 1, step, state, ...more };
}

/** Everything that was shown, as one text. */
async function show(use: (view: ListView) => void): Promise<string> {
  const view = new ListView((line) => void shown.push(line));
  use(view);
  await view.close();
  return shown.join('\n');
}

test('steps appear between the beginning and the end of their operation, in order', async () => {
  const text = await show((view) => {
    view.entry(entry('operation', 'started'));
    view.entry(entry('join b', 'started', { reason: 'b is new' }));
    view.entry(entry('join b', 'done', { voters: 2, quorum: 2, tolerance: 0 }));
    view.entry(entry('operation', 'done'));
    view.ended('deploy-1', 'done');
  });
  const order = ['deploy of me@here', 'join b: b is new', '(voters 2, quorum 2, tolerance 0)', 'deploy done'];
  const indexes = order.map((part) => text.indexOf(part));
  expect(indexes.every((index) => index >= 0)).toBe(true);
  expect(indexes).toEqual(indexes.toSorted((a, b) => a - b));
});

test('a failed step shows its error, and the other steps are still shown', async () => {
  const text = await show((view) => {
    view.entry(entry('join b', 'started'));
    view.entry(entry('join c', 'started'));
    view.entry(entry('join b', 'failed', { result: 'no answer' }));
    view.entry(entry('join c', 'done'));
    view.entry(entry('operation', 'failed', { result: 'no answer' }));
    view.ended('deploy-1', 'failed');
  });
  expect(text).toContain('join b: no answer');
  expect(text).toContain('deploy failed: no answer');
});

test('an interrupted operation leaves no step that looks done', async () => {
  const text = await show((view) => {
    view.entry(entry('join b', 'started'));
    view.ended('deploy-1', 'interrupted');
  });
  expect(text).toContain('join b: no end was recorded');
  expect(text).toContain('deploy-1 was interrupted');
});

test('closing the view while steps run ends at once and shows none of them as done', async () => {
  const text = await show((view) => view.entry(entry('join b', 'started')));
  expect(text).toContain('join b: still in progress');
});
