import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { Command, Option } from 'commander';
import { type CommandIO, decodeText, processIO } from '../lib/index.js';
import type { EngineName } from '../schema/index.js';
import { outputOf } from '../terraform/synthesis.js';
import { ask } from './confirm.js';
import { EXIT, runCommand, withExitCodes } from './exit.js';
import { INSTANCE_TYPE } from './init/aws/stack.js';
import { ENGINE_TITLES, type EngineOptions, startingRelease } from './init/engine.js';
import {
  configurationLines,
  ignoredLines,
  mainLines,
  type ProjectStyle,
  prodLines,
  projectFiles,
} from './init/files.js';
import { generateOperatorKey } from './init/holders.js';
import { packageManagerOf } from './init/package-manager.js';
import {
  FORK,
  forkedPackages,
  hasQuorate,
  install,
  missingPackages,
  NEW_PACKAGE,
  obstacleInCi,
  ownSpec,
  readPackage,
  withFork,
} from './init/packages.js';
import { refusal } from './init/questions.js';
import { reviewWorkflow } from './init/review-workflow.js';
import { assertComplete } from './init/set-up.js';
import { additionsTo, isGuided, PLATFORM_NAMES, type TargetOptions, targetOf } from './init/target.js';
import { hasOwnProdStack, PROD_STACK } from './init/template.js';

const FOR_WORKFLOW = {
  git: '\nCommit the archive of Quorate: the workflow runs no install scripts, so it could not build the git URL.',
  outside:
    '\nThe workflow needs the archive of Quorate: move it into the project, install it from there, and commit it.',
};

interface InitOptions extends TargetOptions, EngineOptions {
  readonly install: boolean;
  readonly cdk: 'cdktf' | 'cdktn';
  readonly withConfiguration: boolean;
}

/** `quorate init`: creates a small project that works as it is, or adds to an existing one what it lacks. */
export function initCommand(io: CommandIO = processIO): Command {
  const hosts = new Option(
    '--hosts <list...>',
    'write the stack prod for 1, 3, 5 or 7 servers: [ssh://][user@]host[:port], separated by commas or spaces',
  ).argParser((word: string, before = '') => `${before} ${word}`);
  const platform = new Option('--platform <name>', 'write the stack prod for this platform');
  const ofServers = (flags: string, description: string) =>
    new Option(flags, description).conflicts(['platform', 'withConfiguration']);
  const ofAws = [
    new Option('--region <region>', "with --platform aws: the cluster's region (default: AWS_REGION)"),
    new Option('--alerts <addresses...>', 'email addresses for its alarms'),
    new Option('--backup-profile <profile>', 'AWS profile of another account, which gets its backups'),
    new Option('--backup-region <region>', 'region of its backups and its state (default: a neighboring one)'),
    new Option('--nodes <count>', 'number of its nodes, 5 by default').choices(['3', '5', '7']),
    new Option('--instance-type <type>', `type of its machines (default: ${INSTANCE_TYPE})`),
  ];
  const command = new Command('init')
    .addOption(hosts.conflicts(['platform', 'withConfiguration']))
    .option(
      '--holders <paths...>',
      "with --hosts or --platform aws: the share holders' public PGP keys, or directories of them",
    )
    .addOption(ofServers('--ops <host>', 'a further server for the shared store and the service'))
    .addOption(
      ofServers(
        '--backup <place>',
        'a further server for snapshots, s3://BUCKET?region=REGION or https://ENDPOINT/BUCKET',
      ),
    )
    .option('--backup-credentials-file <file>', 'AWS credentials file for that bucket')
    .option('--webhook-file <file>', 'file with a URL to which the service posts problems')
    .option('--heartbeat-file <file>', 'file with a URL that the service requests after every check')
    .option('--unseal', 'let the service unseal the cluster after all its servers have lost power')
    .addOption(platform.choices(PLATFORM_NAMES).conflicts('withConfiguration'));
  for (const option of ofAws) command.addOption(option);
  command
    .addOption(
      new Option('--engine <name>', 'the engine of new stacks (default: openbao)').choices(Object.keys(ENGINE_TITLES)),
    )
    .addOption(
      new Option('--cdk <name>', 'CDKTF, or its fork CDK Terrain').choices(['cdktf', 'cdktn']).default('cdktf'),
    )
    .option('--yes', 'ask nothing: accept unknown host keys, and without --holders hold the key shares alone', false)
    .option('--with-configuration', 'also give the lab a stack for secrets engines, logins and their policies', false)
    .option('--no-install', 'list missing packages instead of installing them')
    .action((options: InitOptions, self: Command) => {
      const onAws = isGuided(options.platform);
      if (options.holders && !options.hosts && !onAws) self.error('error: --holders needs --hosts or --platform aws');
      const stray = ofAws.find((option) => self.getOptionValue(option.attributeName()) !== undefined);
      if (stray && !onAws) self.error(`error: ${stray.long} needs --platform aws`);
      return runCommand(io, EXIT.failed, () => initialize(io, options));
    });
  return withExitCodes(command, { 0: 'done', 1: 'failed; it can be repeated' });
}

async function initialize(io: CommandIO, options: InitOptions): Promise<number> {
  const { cwd } = io;
  const exists = (name: string) => existsSync(join(cwd, name));
  const onAws = isGuided(options.platform);
  assertComplete(options, onAws);
  const hasSetUp = onAws || (options.ops ?? options.backup) !== undefined;
  const isNew = (options.hosts ?? options.platform) !== undefined && !hasOwnProdStack(cwd);
  if (hasSetUp && !isNew) return await extend(io, options);
  const isEmpty = (options.hosts ?? options.platform) !== undefined && !exists('package.json');
  const known = isEmpty ? NEW_PACKAGE.content : readPackage(cwd);
  const forked = options.cdk === 'cdktn' ? withFork(known) : null;
  const manager = packageManagerOf(cwd);
  const { withConfiguration } = options;
  const isProject = exists('cdktf.json');
  const suffix = known.type === 'module' ? '.js' : '';
  const paths = isProject && pathsOf(cwd);
  const target = await targetOf(io, options, manager.run);
  const style: ProjectStyle = { suffix, manager, withConfiguration, ...paths };
  const writesStack = isNew || !exists('stacks/lab.ts') || !exists('stacks/prod.ts');
  const hasCluster = target?.parts.engine !== undefined;
  if (!writesStack || hasCluster) refuseEngine(options);
  const release = writesStack && !hasCluster ? await startingRelease(io, options, target ? 'prod' : 'lab') : undefined;
  // A stack that exists already may take its share holders from anywhere, so its review must not wait for their files.
  const hasProd = exists('stacks/prod.ts') || (isProject && /['"`]prod['"`]/.test(programOf(cwd)));
  const workflow = reviewWorkflow(cwd, target === undefined && !hasProd, target?.deploy);
  const files = {
    ...(isEmpty && { 'package.json': NEW_PACKAGE.text }),
    ...projectFiles(style, release, target),
    [workflow.path]: workflow.text,
  };
  // An existing project has its own app file, whatever its name is: do not add main.ts.
  const isWanted = (name: string) => !exists(name) || (isNew && name === PROD_STACK);
  const missing = Object.entries(files).filter(([name]) => isWanted(name) && !(isProject && name === 'main.ts'));
  const specs = missingPackages(forked ?? known, forked ? forkedPackages(target?.packages) : target?.packages);
  const obstacle = exists(workflow.path) ? null : obstacleInCi(known);
  const needsQuorate = obstacle === 'git' || (target !== undefined && !hasQuorate(cwd, known));

  const changes = [
    ...missing.map(([name]) => (exists(name) ? `replace  ${name}, an unedited template` : `write    ${name}`)),
    ...(forked ? [`declare  cdktf as ${FORK.cdktf}`] : []),
    ...(target?.generatesKey ? ['generate your PGP key'] : []),
    ...[...(needsQuorate ? ['quorate'] : []), ...specs].map((spec) => `install  ${spec}`),
  ];
  if (!options.yes && !(await isConfirmed(io, changes))) return EXIT.failed;
  const packages = [...(needsQuorate ? [await ownSpec(io)] : []), ...specs];
  const key = target?.generatesKey ? await generateOperatorKey(io, manager.run, hasCluster) : undefined;
  // It may have been edited during the questions.
  if (isNew && !hasOwnProdStack(cwd)) rmSync(join(cwd, PROD_STACK), { force: true });
  for (const [name, text] of [...missing, ...(key ? [key.file] : [])]) write(io, name, text);
  await target?.storeSecrets?.();
  if (forked)
    writeFileSync(
      join(cwd, 'package.json'),
      `${JSON.stringify({ ...(isEmpty && { private: true }), ...forked }, null, 2)}\n`,
    );
  if (obstacle) io.print(FOR_WORKFLOW[obstacle]);
  for (const line of [...toAdd(cwd, isProject, style, target !== undefined), ...workflow.advice]) io.print(line);
  try {
    if (packages.length > 0 || forked) await install(io, manager, packages, options.install);
  } finally {
    if (key) io.print(key.notice);
  }
  io.print(target?.next ?? nextOf(style, release?.name));
  return EXIT.done;
}

/** For a project that has the stack `prod`. */
async function extend(io: CommandIO, options: InitOptions): Promise<number> {
  refuseEngine(options);
  const { lines, deploy } = await additionsTo(io, options, packageManagerOf(io.cwd).run);
  if (isGuided(options.platform)) {
    const { path, text, advice } = reviewWorkflow(io.cwd, false, deploy);
    if (!existsSync(join(io.cwd, path))) {
      const obstacle = obstacleInCi(readPackage(io.cwd));
      write(io, path, text);
      if (obstacle) io.print(FOR_WORKFLOW[obstacle]);
    }
    for (const line of advice) io.print(line);
  }
  io.print(lines.join('\n'));
  return EXIT.done;
}

function refuseEngine({ engine }: InitOptions): void {
  if (engine === undefined) return;
  const fix = 'Leave it out. To change the engine of a cluster, see node_modules/quorate/docs/guides/openbao.md.';
  throw refusal('--engine is only for a new cluster, and the stack or the servers have one already', fix);
}

function write({ cwd, print }: CommandIO, name: string, text: string): void {
  mkdirSync(dirname(join(cwd, name)), { recursive: true });
  writeFileSync(join(cwd, name), text, { flag: 'wx' });
  print(`wrote ${name}`);
}

async function isConfirmed({ interactive, note }: CommandIO, changes: readonly string[]): Promise<boolean> {
  if (!interactive || changes.length === 0) return true;
  note(changes.join('\n'));
  const answer = await ask('Continue? [Y/n] ');
  if (answer !== null && !/^n/i.test(answer)) return true;
  note('Nothing was written.');
  return false;
}

function nextOf({ manager: { run }, withConfiguration }: ProjectStyle, engine?: EngineName): string {
  const configure = [
    `  ${run} quorate exec lab -- ${run} quorate deploy lab-config`,
    `  ${' '.repeat(run.length)}                       secrets engines, logins and policies in it`,
  ];
  return [
    '\nNext:',
    `  ${run} quorate deploy lab    three nodes${engine ? ` of ${ENGINE_TITLES[engine]}` : ''} on this host`,
    ...(withConfiguration ? configure : []),
    `  ${run} quorate down lab      remove the lab`,
  ].join('\n');
}

/** Lines that the user has to add to existing files, because `init` never changes those. */
function toAdd(cwd: string, isProject: boolean, style: ProjectStyle, onlyProd: boolean): readonly string[] {
  const ignored = readFileSync(join(cwd, '.gitignore'), 'utf8').split(/\r?\n/);
  const bare = (line: string) => line.trim().replace(/^\/|\/$/g, '');
  const unignored = ignoredLines(style).filter((line) => !ignored.some((each) => bare(each) === bare(line)));
  const program = isProject ? programOf(cwd) : null;
  const hasProd = program?.includes('new ProdStack(') === true;
  const lines = (onlyProd ? prodLines(style) : mainLines(style)).filter(
    (line) => !(hasProd && line.includes('ProdStack')),
  );
  const lacking = program === null ? [] : lines.filter((line) => !program.includes(line));
  if (program !== null) lacking.push(...missingConfiguration(program, style, onlyProd));
  return [
    ...(lacking.length > 0 ? ['\nAdd to the program that cdktf.json runs, before app.synth():', ...lacking] : []),
    ...(unignored.length > 0 ? ['\nAdd to .gitignore:', ...unignored] : []),
  ];
}

/** Users fill in the properties of these stacks, so their lines do not stay as they were printed. */
function missingConfiguration(program: string, style: ProjectStyle, onlyProd: boolean): readonly string[] {
  const { imported, lab, prodImport, prod } = configurationLines(style);
  const lines = [
    ...(onlyProd && !program.includes('prod-config') ? [prodImport, prod] : []),
    ...(style.withConfiguration && !/new ConfigurationStack\((?!.*prod-config)/.test(program) ? [lab] : []),
  ];
  return lines.length === 0 || program.includes('ConfigurationStack') ? lines : [imported, ...lines];
}

function programFileOf(cwd: string): string | undefined {
  return /[\w./-]+\.[cm]?[jt]s\b/.exec(decodeText(readFileSync(join(cwd, 'cdktf.json'))))?.[0];
}

/** An existing app may have its program and its output in other directories. */
function pathsOf(cwd: string): Pick<ProjectStyle, 'stacks' | 'output'> {
  const stacks = relative(dirname(resolve(cwd, programFileOf(cwd) ?? 'main.ts')), join(cwd, 'stacks')) || '.';
  return {
    stacks: stacks.startsWith('.') ? stacks : `./${stacks}`,
    output: relative(cwd, resolve(cwd, outputOf(cwd))),
  };
}

/** Text of the program that cdktf.json starts; empty if it cannot be told from the command. */
function programOf(cwd: string): string {
  const file = programFileOf(cwd);
  return file !== undefined && existsSync(join(cwd, file)) ? decodeText(readFileSync(join(cwd, file))) : '';
}
