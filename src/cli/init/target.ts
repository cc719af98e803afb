import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { environmentOf, openEnvironment } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { newestConfigured } from '../../operations/adopt/lost-store/nodes.js';
import { serversIn } from '../../platforms/index.js';
import { QuorateError } from '../../schema/index.js';
import { configurationOf } from '../../terraform/synthesis.js';
import type { AwsOptions } from './aws/answers.js';
import { askForHolders, knownHolders } from './holders.js';
import { parseHosts } from './host-list.js';
import { hostsStack } from './hosts-stack.js';
import { type Additions, type Target, TEMPLATES } from './platform-stacks.js';
import { HOLDERS, MOVING_BACKEND } from './prod-stack.js';
import { inspectServers } from './servers.js';
import { askForSetUp, type SetUpOptions } from './set-up.js';
import { linesToAdd, setUpParts } from './set-up-stack.js';
import { sourceOf } from './source.js';
import { hasOwnProdStack } from './template.js';

/** The options of `init` that choose a production stack. */
export interface TargetOptions extends SetUpOptions, AwsOptions {
  readonly hosts?: string;
  readonly platform?: keyof typeof GUIDED | keyof typeof TEMPLATES;
}

/** The platforms whose stack `init` completes itself, with a service. Loaded on demand. */
const GUIDED = { aws: () => import('./aws/target.js') };

export const PLATFORM_NAMES = [...Object.keys(GUIDED), ...Object.keys(TEMPLATES)];

export const isGuided = (platform: string | undefined): platform is keyof typeof GUIDED =>
  platform !== undefined && Object.hasOwn(GUIDED, platform);

/**
 * Finds out what the stack needs, from the servers and from the user. Writes nothing to the project.
 *
 * @param run what stands before `quorate` in a command
 * @returns undefined if the options choose no stack
 * @throws QuorateError `QRT-PROJECT` when the project has a production stack; the errors of logins and of holders
 */
export async function targetOf(io: CommandIO, options: TargetOptions, run: string): Promise<Target | undefined> {
  const { hosts, platform } = options;
  if ((hosts ?? platform) !== undefined && hasOwnProdStack(io.cwd)) {
    throw new QuorateError(
      'QRT-PROJECT',
      'stacks/prod.ts exists, and init overwrites no file',
      'If it was never deployed, delete it and run the command again. Otherwise edit it, or use another directory.',
    );
  }
  if (hosts !== undefined) return await onServers(io, hosts, options, run);
  if (platform === undefined) return undefined;
  if (isGuided(platform)) return await (await GUIDED[platform]()).newStack(io, options, run);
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

async function onServers(io: CommandIO, list: string, options: TargetOptions, run: string): Promise<Target> {
  const hosts = parseHosts(list);
  const known = knownHolders(io, options.yes, options.holders);
  const servers = await inspectServers(io, hosts, options.yes);
  const { match, ...plain } = await hostsStack(servers);
  const own = newestConfigured(servers.flatMap(({ nodes = [] }) => nodes))?.configuration.engine;
  if (own) io.note('These servers run prod already. If its project and store still exist, use those instead.');
  const { onlyOperator, files, threshold } = known ?? (await askForHolders(io));
  const { user } = hosts.find((host) => host.user !== null) ?? {};
  if (user)
    io.note(
      `Every operator will log in as ${user}. For personal accounts, leave out ${user}@, and set User in ~/.ssh/config.`,
    );
  const isNew = !match && !own;
  if (!isNew && (options.ops ?? options.backup) !== undefined) {
    const fix = 'Nothing was written. Run the command without them, adopt the cluster, and then repeat it with them.';
    throw new QuorateError('QRT-SET-UP', '--ops and --backup are added after an adoption', fix);
  }
  const answers = await askForSetUp(io, options, { hosts: servers.map(({ host }) => host), isNew });
  const { processor } = answers.operations ?? {};
  if (processor !== undefined && processor !== servers[0]?.processor)
    throw new QuorateError(
      'QRT-SET-UP',
      `the operations host is ${processor}, unlike the cluster`,
      "Nothing was written. Use a server of the cluster's architecture.",
    );
  const { platform, copies, storeSecrets } = await setUpParts(answers, () => openEnvironment(io.cwd, 'prod').working);
  const { properties } = platform.length > 0 ? await hostsStack(servers, undefined, platform) : plain;
  const parts = { ...plain, properties, copies, ...(answers.operations && { backend: MOVING_BACKEND }) };
  const steps =
    match || own ? [...(match?.todo ?? []), `${run} quorate adopt prod --in-place`] : [`${run} quorate deploy prod`];
  return {
    parts: { ...parts, threshold, ...(own && !match && { engine: `Engine.${own.name}(${sourceOf(own.version)})` }) },
    files: { ...files, ...match?.files },
    generatesKey: onlyOperator,
    storeSecrets,
    next: [...(match?.report ?? []), '\nNext:', ...steps.map((step) => `  ${step}`)].join('\n'),
  };
}

/**
 * For a project that has the stack `prod`: checks the options, stores their secrets, and returns the lines to add.
 *
 * @throws QuorateError `QRT-SET-UP`, and the errors of {@link askForSetUp}
 */
export async function additionsTo(io: CommandIO, options: TargetOptions, run: string): Promise<Additions> {
  if (isGuided(options.platform)) return await (await GUIDED[options.platform]()).additionsTo(io, options, run);
  const isProject = existsSync(join(io.cwd, 'cdktf.json'));
  const hosts = isProject ? serversIn(await configurationOf(io.cwd, 'prod', io)).map(({ host }) => host) : [];
  if (hosts.length === 0) {
    const fix =
      'For a new cluster, add --hosts. On AWS, use --platform aws. On other platforms, use `quorate store move` and `quorate heal --install`.';
    throw new QuorateError('QRT-SET-UP', '--ops and --backup need a stack prod on existing servers', fix);
  }
  const answers = await askForSetUp(io, options, { hosts, isNew: false });
  const parts = await setUpParts(answers, () => environmentOf(io.cwd, 'prod').working);
  await parts.storeSecrets();
  return { lines: [...linesToAdd(parts), `\nNext:\n  ${run} quorate deploy prod`] };
}
