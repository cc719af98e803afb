import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { CommandIO } from '../../lib/index.js';
import { newestConfigured } from '../../operations/adopt/lost-store/nodes.js';
import { QuorateError } from '../../schema/index.js';
import { askForHolders, knownHolders } from './holders.js';
import { parseHosts } from './host-list.js';
import { hostsStack } from './hosts-stack.js';
import { type Production, TEMPLATES } from './platform-stacks.js';
import { HOLDERS } from './prod-stack.js';
import { inspectServers } from './servers.js';
import { sourceOf } from './source.js';

/** The options of `init` that choose a production stack. */
export interface TargetOptions {
  readonly hosts?: string;
  readonly platform?: keyof typeof TEMPLATES;
  readonly yes: boolean;
}

/** The production stack that the user asked for. */
interface Target extends Production {
  /** Whether the operator needs a PGP key. @default false */
  readonly generatesKey?: boolean;
  /** Whether the servers run a Vault or OpenBao that is not Quorate's. @default false */
  readonly adopts?: boolean;
  /** The end of the output. */
  readonly next: string;
}

/**
 * Finds out what the stack needs, from the servers and from the user. Writes nothing to the project.
 *
 * @param run what stands before `quorate` in a command
 * @returns undefined if the options choose no stack
 * @throws QuorateError `QRT-PROJECT` when the project has a production stack; the errors of logins and of holders
 */
export async function targetOf(io: CommandIO, options: TargetOptions, run: string): Promise<Target | undefined> {
  const { hosts, platform, yes } = options;
  if ((hosts ?? platform) !== undefined && existsSync(join(io.cwd, 'stacks', 'prod.ts'))) {
    throw new QuorateError(
      'QRT-PROJECT',
      'stacks/prod.ts exists, and init overwrites no file',
      'If it was never deployed, delete it and run the command again. Otherwise edit it, or use another directory.',
    );
  }
  if (hosts !== undefined) return await onServers(io, hosts, yes, run);
  if (platform === undefined) return undefined;
  const { todo, guide, ...production } = TEMPLATES[platform]();
  const next = [
    `\nNext (node_modules/quorate/docs/guides/${guide}):`,
    `  ${todo}`,
    `  put the public PGP key of each share holder into ${HOLDERS}`,
    `  ${run} quorate doctor prod`,
    `  ${run} quorate deploy prod`,
  ];
  return { ...production, next: next.join('\n') };
}

async function onServers(io: CommandIO, list: string, yes: boolean, run: string): Promise<Target> {
  const hosts = parseHosts(list);
  const known = knownHolders(io, yes);
  const servers = await inspectServers(io, hosts, yes);
  const { match, ...parts } = await hostsStack(servers);
  const own = newestConfigured(servers.flatMap(({ nodes = [] }) => nodes))?.configuration.engine;
  if (own) io.note('These servers run prod already. If its project and store still exist, use those instead.');
  const { onlyOperator, files, threshold } = known ?? (await askForHolders(io));
  const steps =
    match || own ? [...(match?.todo ?? []), `${run} quorate adopt prod --in-place`] : [`${run} quorate deploy prod`];
  return {
    parts: { ...parts, threshold, ...(own && !match && { engine: `Engine.${own.name}(${sourceOf(own.version)})` }) },
    files: { ...files, ...match?.files },
    generatesKey: onlyOperator,
    adopts: match !== undefined,
    next: [...(match?.report ?? []), '\nNext:', ...steps.map((step) => `  ${step}`)].join('\n'),
  };
}
