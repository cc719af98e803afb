#!/usr/bin/env node
// Runs the tool that has the name of this command, after installing it if needed.
import { runMain } from 'node:module';
import { basename, join } from 'node:path';
import { installAwsBindings, installTools } from '../../scripts/setup/dependencies.mjs';

/** The directory of each command in `tools`, and its program in the node_modules there. */
const COMMANDS = {
  biome: ['checks', '@biomejs/biome/bin/biome'],
  cdktf: ['cdktf', 'cdktf-cli/bundle/bin/cdktf'],
  depcruise: ['checks', 'dependency-cruiser/bin/dependency-cruise.mjs'],
  knip: ['checks', 'knip/bin/knip.js'],
  'tsc-7': ['checks', 'typescript-7/bin/tsc'],
};

const [tools, program] = COMMANDS[basename(process.argv[1])];
// The checks follow the imports of the sources.
if (tools === 'checks') await installAwsBindings();
// As the main module of this process, so that signals and the exit code are the tool's own.
process.argv[1] = join(await installTools(tools), program);
runMain();
