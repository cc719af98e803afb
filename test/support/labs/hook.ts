import { mainOf } from './main-of.js';
import { MACHINES } from './platform.js';

/** Records its environment, waits for the file `verdict`, and ends with the exit code in that file. */
const HOOK = 'env > hook-saw; touch hook-asks; while [ ! -e verdict ]; do sleep 0.1; done; exit $(cat verdict)';

/** A lab whose rollouts wait for the test before the new nodes vote. */
export function stackWithHook(environment: string): string {
  return mainOf([{ environment }], {
    engine: "Engine.parse(process.env['QUORATE_LAB_ENGINE'] ?? '')",
    platform: `Platform.local({ machines: '${MACHINES}' })`,
    hook: JSON.stringify({ command: ['sh', '-c', HOOK], timeoutSeconds: 120 }),
  });
}
