// When the rehearsal of a takeover cannot run, and when the takeover may proceed without it.
import { releaseName } from '../../../engine/index.js';
import {
  type EngineRelease,
  isBefore,
  minorOf,
  ownArchitecture,
  QuorateError,
  SEALS,
  TESTED_MINORS,
} from '../../../schema/index.js';
import { type Obstacle, obstaclesAmong } from '../compatibility.js';
import type { PlannedStack } from './stack.js';

const TO_SHAMIR =
  'Migrate the installation to Shamir (docs/guides/adopt.md), and give the stack `Seal.shamir()`. After the takeover, a deploy migrates it back.';

/**
 * What is known to prevent a copy on this workstation, each with its fix.
 *
 * @param secret of the seal
 */
export function copyObstacles(
  { environment, seal, image, proxy }: PlannedStack,
  secret: string | undefined,
): Obstacle[] {
  const elsewhere = obstaclesAmong([
    [
      process.platform !== 'linux' || image.architecture !== ownArchitecture(),
      `that needs a workstation with Linux on ${image.architecture}`,
      `Run this command in a checkout on a Linux host with ${image.architecture} that has SSH access to the servers.`,
    ],
  ]);
  if (seal.type === 'shamir' || seal.type === 'static') return elsewhere;
  const what = `only the servers can use the ${seal.type} key`;
  if (!SEALS[seal.type].endpoints || proxy) return [...elsewhere, [what, TO_SHAMIR]];
  if (secret) return elsewhere;
  const store = `Give the stack's seal \`credentialsId: '1'\`, and store credentials for its key with \`quorate keys credentials ${environment} --id 1\` (docs/guides/seal.md).`;
  return [...elsewhere, [what, store]];
}

/**
 * Nothing but the rehearsal shows that an untested release works with Quorate before its nodes join.
 *
 * @throws QuorateError `QRT-ADOPT` if there is an obstacle, and the tests run no release of this minor version
 */
export function assertMaySkip(engine: EngineRelease, obstacles: readonly Obstacle[]): void {
  const tested = TESTED_MINORS[engine.name];
  if (obstacles.length === 0 || tested.includes(minorOf(engine.version))) return;
  const later = tested.filter((minor) => isBefore(engine.version, minor, 2));
  const upgrade = `Or first upgrade the installation to a tested release (${later.join(', ')}), and specify that in the stack.`;
  const fixes = [...obstacles.map(([, fix]) => fix), ...(later.length > 0 ? [upgrade] : [])];
  throw new QuorateError(
    'QRT-ADOPT',
    `Quorate is not tested with ${releaseName(engine)}, so the takeover has to be rehearsed on a copy, and cannot be: ${obstacles.map(([what]) => what).join('; ')}`,
    `${fixes.join('\n')}\nNothing was changed.`,
  );
}
