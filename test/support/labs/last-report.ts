import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { Environment } from '../../../src/environment/index.js';
import { rolloutReportSchema } from '../../../src/rollout-report/index.js';
import type { RolloutReport } from '../../../src/rollout-report/schema.js';
import { decodeJson } from '../../../src/state/index.js';
import type { Lab } from './lab.js';

/** The report of the latest operation that left one. */
export function lastReport(lab: Lab): { readonly report: RolloutReport; readonly page: string } {
  const dir = path.join(lab.store, 'reports');
  const reports = readdirSync(dir)
    .filter((name) => name.endsWith('.json'))
    .map((name) => ({
      name,
      report: rolloutReportSchema.parse(JSON.parse(readFileSync(path.join(dir, name), 'utf8'))),
    }))
    .sort((a, b) => a.report.to - b.report.to);
  const last = reports.at(-1);
  if (last === undefined) throw new Error(`there is no report in ${dir}`);
  return { report: last.report, page: readFileSync(path.join(dir, last.name.replace('.json', '.html')), 'utf8') };
}

/** The same of an environment whose store is not a directory. */
export async function lastReportIn({ store }: Pick<Environment, 'store'>): Promise<RolloutReport> {
  const keys = (await store.list('reports/')).filter((key) => key.endsWith('.json'));
  const reports = await Promise.all(
    keys.map(async (key) => {
      const value = await store.get(key);
      return value ? [decodeJson(rolloutReportSchema, value.body, key)] : [];
    }),
  );
  const last = reports
    .flat()
    .sort((a, b) => a.to - b.to)
    .at(-1);
  if (last === undefined) throw new Error(`there is no report in ${store.location}`);
  return last;
}
