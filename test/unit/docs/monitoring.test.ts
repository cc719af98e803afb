import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { alerts } from '../../../src/monitoring/alerts.js';
import { anchorsOf } from './anchors.js';

const page = (name: string) =>
  readFileSync(fileURLToPath(new URL(`../../../docs/guides/${name}`, import.meta.url)), 'utf8');
const all = alerts('test');

test('the guide has a row for every alert, and says which are critical', () => {
  const rows = [...page('monitoring.md').matchAll(/^\| `(Quorate\w+)`( \(critical\))? \|/gm)];
  const documented = rows.map(([, name, critical]) => [name, critical ? 'critical' : 'warning']);
  expect(documented.toSorted()).toEqual(all.map(({ name, severity }) => [name, severity]).toSorted());
});

test.each(all)('$name links to a guide that is there', ({ guide }) => {
  const [name = '', heading] = guide.split('#');
  const anchors = anchorsOf(page(name));
  if (heading !== undefined) expect(anchors).toContain(heading);
});
