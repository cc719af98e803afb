import { type AuditDevice, type EngineClient, isExecutableMode } from '../../engine/index.js';
import { waitUntil } from '../../lib/index.js';
import { Failure, must, NAME } from './check.js';
import type { Survey } from './survey.js';

/** The engine writes before it responds. Only a collector's reading takes time. */
const ARRIVAL_MS = 5_000;

/** Each audit device is loaded, hashes as before, and records a request. */
export async function probeAudit(survey: Survey): Promise<void> {
  const devices = await survey.seen<Record<string, AuditDevice>>('sys/audit', survey.engine.audit.list(), {});
  for (const [path, { type, options }] of Object.entries(devices)) {
    if (path.startsWith(NAME)) continue;
    survey.uses(`audit/${type}`, path);
    if (isExecutableMode(options['mode'] ?? '')) survey.uses('audit/executable', path);
    const recorded = async () => await survey.scope.recorded?.(type, options);
    // A device that failed to load stays in the list, but cannot hash.
    const hash = async (engine: EngineClient) =>
      (await engine.write(`sys/audit-hash/${path}`, { input: NAME })).data?.['hash'];
    survey.add('audit', path, async (first) => {
      const before = await hash(first);
      return async (engine) => {
        try {
          const size = await recorded();
          const now = await hash(engine).catch(() => undefined);
          must(now, 'it is not loaded, and records nothing');
          must(now === before, 'it hashes the same value differently');
          const grew = async () => ((await recorded()) ?? 0) > (size ?? 0) || undefined;
          must(size === undefined || (await waitUntil(grew, { deadlineMs: ARRIVAL_MS })), 'it records nothing');
        } catch (error) {
          const set = Object.keys(options).filter((name) => !/^(file_path|address)$/.test(name));
          throw new Failure(
            (error as Error).message,
            `Before the upgrade, replace it by a device that this release accepts: \`CLI audit enable -path=NEW ${type} …\`${set.length > 0 ? ` (review its options ${set.join(', ')})` : ''}, then \`CLI audit disable ${path}\`.`,
            [],
            error,
          );
        }
      };
    });
  }
}
