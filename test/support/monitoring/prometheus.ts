import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Programs of Debian's package `prometheus`; undefined where they are not installed. */
export const PROMTOOL = onPath('promtool');
export const PROMETHEUS = onPath('prometheus');

/** Says in the names of tests why they are skipped. */
export const WHERE = PROMTOOL ? 'by promtool' : 'skipped: no promtool on the path (apt-get install prometheus)';

function onPath(program: string): string | undefined {
  const dirs = (process.env['PATH'] ?? '').split(delimiter);
  return dirs.map((dir) => join(dir, program)).find((file) => existsSync(file));
}
