import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Command } from 'commander';
import { execa } from 'execa';
import * as z from 'zod';
import { refreshReleaseData } from '../engine/index.js';
import { processShell, type Shell } from '../lib/index.js';
import { maskShapes, NEWEST_TESTED, QuorateError, reasonOf, supportedMinorOf } from '../schema/index.js';
import { ask } from './confirm.js';
import { EXIT, ending, withExitCodes } from './exit.js';
import { configurationLines, IGNORED, mainLines, type ProjectStyle, projectFiles } from './init/files.js';
import { type PackageManager, packageManagerOf } from './init/package-manager.js';

/** How long the vendor may take. */
const PATIENCE_MS = 10_000;

/** Packages that the project's files need, in versions that are tested together. */
const PACKAGES = {
  cdktf: '0.21.0',
  constructs: '^10.4.2',
  tsx: '^4.23.15',
  // CDKTF projects run ts-node, which does not start with TypeScript 7.
  typescript: '~5.9.3',
  '@types/node': '^20.19.43',
} as const;

const packageFile = z.looseObject({
  type: z.string().optional(),
  dependencies: z.record(z.string(), z.string()).default({}),
  devDependencies: z.record(z.string(), z.string()).default({}),
});

interface InitOptions {
  readonly yes: boolean;
  readonly install: boolean;
  readonly withConfiguration: boolean;
}

/** `quorate init`: creates a small project that works as it is, or adds to an existing one what it lacks. */
export function initCommand(shell: Shell = processShell): Command {
  const command = new Command('init')
    .option('--yes', 'ask nothing', false)
    .option('--with-configuration', 'also write a stack for secrets engines, logins and their policies', false)
    .option('--no-install', 'list missing packages instead of installing them')
    .action((options: InitOptions) => ending(shell, EXIT.failed, () => initialize(shell, options)));
  return withExitCodes(command, { 0: 'done', 1: 'failed; it can be repeated' });
}

async function initialize(shell: Shell, options: InitOptions): Promise<number> {
  const { cwd } = shell;
  const known = readPackage(cwd);
  const manager = packageManagerOf(cwd);
  const { withConfiguration } = options;
  const style: ProjectStyle = { suffix: known.type === 'module' ? '.js' : '', manager, withConfiguration };
  const isProject = existsSync(join(cwd, 'cdktf.json'));
  // An existing project has its own app file, whatever its name is: do not add main.ts.
  const writesStack = ['lab', 'prod'].some((name) => !existsSync(join(cwd, 'stacks', `${name}.ts`)));
  const version = writesStack ? await startingVersion(shell) : undefined;
  const files = Object.entries(projectFiles(style, version)).filter(([name]) => !(isProject && name === 'main.ts'));
  const missing = files.filter(([name]) => !existsSync(join(cwd, name)));
  const installed = { ...known.dependencies, ...known.devDependencies };
  const packages = Object.entries(PACKAGES).filter(([name]) => !(name in installed));
  const specs = packages.map(([name, version]) => `${name}@${version}`);

  if (shell.interactive && !options.yes && missing.length + packages.length > 0) {
    shell.note([...missing.map(([name]) => `write    ${name}`), ...specs.map((spec) => `install  ${spec}`)].join('\n'));
    const answer = await ask('Go on? [Y/n] ');
    if (answer === null || /^n/i.test(answer)) {
      shell.note('Nothing was written.');
      return EXIT.failed;
    }
  }
  for (const [name, text] of missing) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text, { flag: 'wx' });
    shell.print(`wrote ${name}`);
  }
  for (const line of toAdd(cwd, isProject, style)) shell.print(line);
  if (specs.length > 0) await install(shell, manager, specs, options.install);
  shell.print(nextOf(style));
  return EXIT.done;
}

function nextOf({ manager: { run }, withConfiguration }: ProjectStyle): string {
  const configure = [
    `  ${run} quorate exec lab -- ${run} quorate deploy lab-config`,
    `  ${' '.repeat(run.length)}                       secrets engines, logins and policies in it`,
  ];
  return [
    '\nNext:',
    `  ${run} quorate deploy lab    three nodes of OpenBao on this host; stacks/lab.ts shows how to use Vault`,
    ...(withConfiguration ? configure : []),
    `  ${run} quorate down lab      remove the lab`,
  ].join('\n');
}

function readPackage(cwd: string): z.output<typeof packageFile> {
  const file = join(cwd, 'package.json');
  if (!existsSync(file)) {
    throw new QuorateError(
      'QRT-PROJECT',
      `${cwd} has no package.json`,
      'Run `npm init -y` here first, and `npm install` with the archive of Quorate, so that the project has its own copy.',
    );
  }
  try {
    return packageFile.parse(JSON.parse(readFileSync(file, 'utf8').replace(/^\uFEFF/, '')));
  } catch (error) {
    throw new QuorateError('QRT-PROJECT', `${file} cannot be read: ${reasonOf(error)}`, 'Correct the file.');
  }
}

/** Lines that the user has to add to existing files, because `init` never changes those. */
function toAdd(cwd: string, isProject: boolean, style: ProjectStyle): readonly string[] {
  const ignored = readFileSync(join(cwd, '.gitignore'), 'utf8').split(/\r?\n/);
  const bare = (line: string) => line.trim().replace(/^\/|\/$/g, '');
  const unignored = IGNORED.filter((line) => !ignored.some((each) => bare(each) === bare(line)));
  const program = isProject ? programOf(cwd) : null;
  const lacking = program === null ? [] : mainLines(style).filter((line) => !program.includes(line));
  // Users fill in the properties of this stack, so its line does not stay as it was printed.
  if (style.withConfiguration && program?.includes('new ConfigurationStack(') === false)
    lacking.push(...configurationLines(style));
  return [
    ...(lacking.length > 0 ? ['\nAdd to the program that cdktf.json runs, before app.synth():', ...lacking] : []),
    ...(unignored.length > 0 ? ['\nAdd to .gitignore:', ...unignored] : []),
  ];
}

/** Text of the program that cdktf.json starts; empty if it cannot be told from the command. */
function programOf(cwd: string): string {
  const [, file] = /([\w./-]+\.[cm]?[jt]s)\b/.exec(readFileSync(join(cwd, 'cdktf.json'), 'utf8')) ?? [];
  return file !== undefined && existsSync(join(cwd, file)) ? readFileSync(join(cwd, file), 'utf8') : '';
}

async function install(
  { cwd, note }: Shell,
  { add: [program, ...args] }: PackageManager,
  specs: readonly string[],
  now: boolean,
): Promise<void> {
  const command = [program, ...args, ...specs].join(' ');
  if (!now) {
    note(`\nInstall what is missing: ${command}`);
    return;
  }
  note(`\n${command}`);
  // With `production`, which containers often set, npm would leave out what is added here.
  const env = { NODE_ENV: 'development' };
  const add = (...more: string[]) =>
    execa(program, [...args, ...more, ...specs], { cwd, env, reject: false, stdin: 'ignore', all: true });
  let run = await add();
  // pnpm 11 and newer want a decision about the install script of esbuild, which tsx uses. Older ones lack the option.
  if (run.exitCode !== 0 && run.all?.includes('ERR_PNPM_IGNORED_BUILDS')) run = await add('--allow-build=esbuild');
  if (run.exitCode === 0) return;
  throw new QuorateError(
    'QRT-INSTALL',
    `the packages of the project could not be installed:\n${maskShapes(run.all ?? run.shortMessage ?? '')}`,
    `Fix the error above, then run \`${command}\`; the files are written.`,
  );
}

/**
 * The version of OpenBao for new stacks: the newest patch release of the tested minor version, or of the newest one if
 * that gets no more fixes. Without the vendor it is the tested release, which needs no entry in the project's lock.
 */
async function startingVersion({ env, note }: Pick<Shell, 'env' | 'note'>): Promise<string> {
  const tested = NEWEST_TESTED.openbao;
  const fallBack = (why: string) => {
    note(
      `The stacks start on OpenBao ${tested}, which may be missing security fixes: ${why}\n` +
        'To get the newest safe release later, run `npx quorate upgrade lab`.',
    );
    return tested;
  };
  if (env['QUORATE_ENGINE_NEWS'] === 'off') return fallBack('QUORATE_ENGINE_NEWS is off');
  note('reading the releases of openbao');
  const signal = AbortSignal.timeout(PATIENCE_MS);
  const { data, failures } = await refreshReleaseData(['openbao'], Date.now(), { env, signal });
  const failure = failures.get('openbao');
  if (failure)
    return fallBack(signal.aborted ? `the vendor did not answer in ${PATIENCE_MS / 1000} s` : failure.message);
  const { newest } = supportedMinorOf(tested, data.openbao) ?? data.openbao.supported[0];
  note(`The stacks start on OpenBao ${newest}, the newest safe patch release.`);
  return newest;
}
