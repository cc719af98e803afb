import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { alerts } from '../../../src/monitoring/alerts.js';
import { runbook } from '../../../src/monitoring/index.js';
import { anchorsOf } from './anchors.js';

const page = (name: string) =>
  readFileSync(fileURLToPath(new URL(`../../../docs/guides/${name}`, import.meta.url)), 'utf8');
const all = alerts('test');

test('the reference has a section for every alert', async () => {
  await expect(runbook('ENV', '..')).toMatchFileSnapshot('../../../docs/reference/alerts.md');
});

test.each(all)('$name links to a guide that is there', ({ guide }) => {
  const [name = '', heading] = guide.split('#');
  const anchors = anchorsOf(page(name));
  if (heading !== undefined) expect(anchors).toContain(heading);
});
