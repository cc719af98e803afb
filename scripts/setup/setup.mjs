// All set-up that the commands of the project share.
import { install } from './dependencies.mjs';
import { obstacles } from './requirements.mjs';

/** Installs the dependencies and builds the bundles. If something is missing, ends the program and prints the fix. */
export async function setUp() {
  const found = obstacles();
  if (found.length > 0) {
    process.stderr.write(`${found.join('\n\n')}\n`);
    process.exit(1);
  }
  await install();
  const { bringUpToDate } = await import('../bundle.mjs');
  await bringUpToDate();
}
