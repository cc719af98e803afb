import { Command } from 'commander';
import { readSpec } from '../cluster/index.js';
import {
  assertOwnStore,
  environmentOf,
  findProjectDir,
  locationsOf,
  notDeployed,
  openEnvironment,
  validName,
  writeRenamed,
} from '../environment/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import { deployCommand, QuorateError } from '../schema/index.js';
import { readIdentity } from '../state/index.js';
import { hasStacks } from '../terraform/synthesis.js';
import { withExitCodes } from './exit.js';

/** `quorate rename ENV NAME`: lets the stack of another name operate an environment. */
export function renameCommand(io: CommandIO = processIO): Command {
  const command = new Command('rename')
    .description(
      'give an environment and its stack another name, in cdktf.json. No machine is replaced: its directory, its machines and its cloud resources keep the name that they were created with, and commands accept both names',
    )
    .argument('<environment>', 'its current name, for example prod')
    .argument('<name>', 'its new name, for example prod-eu')
    .action((name: string, next: string) => rename(io, name, validName(next)));
  return withExitCodes(command, { 0: 'renamed', 1: 'refused or failed' });
}

async function rename({ cwd, note }: CommandIO, name: string, next: string): Promise<void> {
  if (!hasStacks(cwd)) {
    throw new QuorateError(
      'QRT-PROJECT',
      'only the stacks of a CDKTF project can be renamed, and there is none here',
      'In HCL, keep the `environment` argument as it is. You can rename the module with a `moved` block.',
    );
  }
  const project = findProjectDir(cwd);
  const environment = environmentOf(cwd, name);
  await assertOwnStore(environment);
  if (!(await readSpec(environment.store))) throw notDeployed(environment);
  const original = environment.name;
  const { renamed } = locationsOf(project);
  const holder = renamed[next] ?? next;
  if (holder !== original && (next in renamed || (await isDeployed(project, next)))) {
    throw new QuorateError(
      'QRT-ENVIRONMENT',
      `${next} is the name of another environment of this project`,
      'Nothing was changed. Choose an unused name.',
    );
  }
  const others = Object.entries(renamed).filter(([, one]) => one !== original);
  await writeRenamed(project, Object.fromEntries([...others, ...(next === original ? [] : [[next, original]])]));
  note(
    [
      `${name} is now called ${next}. Next:`,
      `  1. Give its stack the id '${next}'. If the key of a remote backend contains the id, keep the key as it was.`,
      `  2. Check that \`${deployCommand(next)}\` has nothing to do.`,
      '  3. Commit the stack and cdktf.json together.',
    ].join('\n'),
  );
}

async function isDeployed(project: string, name: string): Promise<boolean> {
  const { store } = openEnvironment(project, name);
  return (await readIdentity(store)) !== undefined || (await readSpec(store)) !== undefined;
}
