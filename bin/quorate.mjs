#!/usr/bin/env node
// The command: brings the bundles up to date when this is a checkout, then runs.
import './node-version.cjs';
import './plug-n-play.mjs';
import { existsSync } from 'node:fs';

// Yarn 1 lays the whole repository below node_modules, and builds nothing.
const isInstalled = import.meta.url.includes('/node_modules/');
const isCheckout = !isInstalled && existsSync(new URL('../stacks', import.meta.url));
if (isCheckout) {
  const { bringUpToDate } = await import('../scripts/bundle.mjs');
  await bringUpToDate();
}
if (!existsSync(new URL('../dist/quorate/main.mjs', import.meta.url))) {
  // npm does that by scripts, and says nothing when it may not run them.
  process.stderr.write(
    'QRT-NOT-BUILT: this Quorate was installed from its repository, and was not built\n' +
      'Make an archive with `npm pack --ignore-scripts=false git+https://…/quorate.git` and install that.\n',
  );
  process.exit(1);
}
await import('../dist/quorate/main.mjs');
