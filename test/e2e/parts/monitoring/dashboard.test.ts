import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import * as z from 'zod';
import { dashboard } from '../../../../src/monitoring/index.js';
import { PROMTOOL, WHERE } from '../../../support/monitoring/prometheus.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const location = z.object({ x: z.number(), y: z.number(), w: z.number(), h: z.number() });
const model = z.object({
  templating: z.object({ list: z.array(z.object({ name: z.string(), type: z.string() })) }),
  panels: z.array(
    z.object({
      id: z.number(),
      title: z.string(),
      gridPos: location,
      datasource: z.object({ uid: z.literal('${datasource}') }),
      targets: z.array(
        z.object({ refId: z.string(), expr: z.string(), datasource: z.object({ uid: z.literal('${datasource}') }) }),
      ),
    }),
  ),
});
const { panels, templating } = model.parse(JSON.parse(dashboard('test')));
const queries = panels.flatMap(({ targets }) => targets.map(({ expr }) => expr));

test('asks for its data source and environment by variables, so that it can be imported anywhere', () => {
  expect(templating.list).toMatchObject([
    { name: 'datasource', type: 'datasource' },
    { name: 'environment', type: 'query' },
  ]);
  expect(queries.filter((query) => !query.includes('environment="$environment"'))).toEqual([]);
});

test('has panels that do not cover each other, with numbers of their own', () => {
  expect(new Set(panels.map(({ id }) => id)).size).toBe(panels.length);
  const cells = panels.flatMap(({ gridPos: { x, y, w, h } }) =>
    Array.from({ length: w * h }, (_, index) => `${x + (index % w)},${y + Math.floor(index / w)}`),
  );
  expect(new Set(cells).size).toBe(cells.length);
  expect(panels.every(({ gridPos: { x, w } }) => x + w <= 24)).toBe(true);
});

test.skipIf(PROMTOOL === undefined)(`has only valid queries, ${WHERE}`, async () => {
  const rules = queries.map((query, index) => ({
    record: `query:${index}`,
    expr: query.replaceAll('$environment', 'x'),
  }));
  const file = join(await temporaryDir(), 'rules.yml');
  await writeFile(file, stringify({ groups: [{ name: 'dashboard', rules }] }));
  const { exitCode, all } = await execa(PROMTOOL ?? '', ['check', 'rules', file], { reject: false, all: true });
  expect(exitCode, all).toBe(0);
});
