// The packages of a project: which are missing, and their installation.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { execa } from 'execa';
import * as z from 'zod';
import packageJson from '../../../package.json' with { type: 'json' };
import { assetsDir } from '../../image/index.js';
import { type CommandIO, textOf } from '../../lib/index.js';
import { maskShapes, QuorateError, reasonOf } from '../../schema/index.js';
import type { PackageManager } from './package-manager.js';

/** Packages that the project's files need, in versions that are tested together. */
const PACKAGES = {
  cdktf: '0.21.0',
  constructs: '^10.4.2',
  tsx: '^4.23.15',
  // CDKTF projects run ts-node, which does not start with TypeScript 7.
  typescript: '~5.9.3',
  '@types/node': '^20.19.43',
} as const;

/** CDK Terrain under the name of the project that it forked, so that Quorate and the provider bindings import it. */
export const FORK = { cdktf: 'npm:cdktn@0.24.0', constructs: '~10.6.0' } as const;

/** The packages of a project with the fork: it has its own bindings for AWS, which import it by its own name. */
export function forkedPackages({ '@cdktf/provider-aws': aws, ...others }: Readonly<Record<string, string>> = {}) {
  return { ...others, ...FORK, ...(aws && { cdktn: '0.24.0', '@cdktn/provider-aws': '^25.7.0' }) };
}

/**
 * Declares the fork in package.json. npm also needs an override, because the provider bindings ask for cdktf 0.21.
 *
 * @throws QuorateError `QRT-PROJECT` if the project declares cdktf itself
 */
export function withFork(known: PackageFile): PackageFile {
  const declared = known.devDependencies['cdktf'] ?? known.dependencies['cdktf'];
  if (declared !== undefined && !declared.startsWith('npm:cdktn@')) {
    const fix = 'Remove it from package.json, and run the command again.';
    throw new QuorateError('QRT-PROJECT', `this project depends on cdktf ${declared}`, fix);
  }
  return {
    ...known,
    devDependencies: { ...known.devDependencies, ...(declared === undefined && { cdktf: FORK.cdktf }) },
    overrides: { ...known.overrides, cdktf: '$cdktf' },
  };
}

const packageFile = z.looseObject({
  type: z.string().optional(),
  overrides: z.record(z.string(), z.unknown()).optional(),
  dependencies: z.record(z.string(), z.string()).default({}),
  devDependencies: z.record(z.string(), z.string()).default({}),
});

type PackageFile = z.output<typeof packageFile>;

/** The `package.json` of a project that has none yet. */
export const NEW_PACKAGE = { text: '{\n  "private": true\n}\n', content: packageFile.parse({}) };

/** @throws QuorateError `QRT-PROJECT` */
export function readPackage(cwd: string): PackageFile {
  const file = join(cwd, 'package.json');
  if (!existsSync(file)) {
    throw new QuorateError(
      'QRT-PROJECT',
      `${cwd} has no package.json`,
      'Run `npm init -y` here first, and `npm install` with the archive of Quorate, so that the project has its own copy.',
    );
  }
  try {
    return packageFile.parse(JSON.parse(textOf(readFileSync(file))));
  } catch (error) {
    throw new QuorateError('QRT-PROJECT', `${file} cannot be read: ${reasonOf(error)}`, 'Correct the file.');
  }
}

/** The packages that a project is missing, as `name@version`. */
export function missingPackages(known: PackageFile, more: Readonly<Record<string, string>> = {}): readonly string[] {
  const installed = { ...known.dependencies, ...known.devDependencies };
  const missing = Object.entries({ ...PACKAGES, ...more }).filter(([name]) => !(name in installed));
  return missing.map(([name, version]) => `${name}@${version}`);
}

/** Directory of the running copy of Quorate. */
export function ownPackage(): string {
  return dirname(dirname(assetsDir()));
}

/** Whether the stacks in this directory can import Quorate, or will once its packages are installed. */
export function hasQuorate(cwd: string, { dependencies, devDependencies }: PackageFile): boolean {
  const isInstalled = (dir: string): boolean =>
    existsSync(join(dir, 'node_modules', 'quorate')) || (dirname(dir) !== dir && isInstalled(dirname(dir)));
  return 'quorate' in dependencies || 'quorate' in devDependencies || isInstalled(cwd);
}

/**
 * Why a CI job could not install the project's Quorate: it runs no install scripts, which a git URL needs, and has no
 * files from outside the project.
 */
export function obstacleInCi({ dependencies, devDependencies }: PackageFile): 'git' | 'outside' | null {
  const spec = devDependencies['quorate'] ?? dependencies['quorate'] ?? '';
  const path = /^(?:file:)?([^:]*\.tgz)$/.exec(spec)?.[1];
  if (path !== undefined) return /^(\.\.\/|\/|~)/.test(posix.normalize(path)) ? 'outside' : null;
  return /^(git[+:@]|(github|gitlab|bitbucket):|[\w-]+\/[\w.-]+(#|$))|\.git(#|$)/.test(spec) ? 'git' : null;
}

/**
 * What a project installs to get the running Quorate. Only a copy that came from a registry is asked of it again: there,
 * the name may belong to somebody else. Any other copy is packed into the project, unless that has the archive.
 *
 * @throws QuorateError `QRT-INSTALL`
 */
export async function ownSpec({ cwd, print }: CommandIO): Promise<string> {
  const { name, version } = packageJson;
  // npx installs a package into a project of its own, which records the source.
  const above = dirname(dirname(ownPackage()));
  const source = existsSync(join(above, 'package.json')) ? readPackage(above).dependencies[name] : undefined;
  if (/^[\^~]?\d/.test(source ?? '')) return `${name}@${version}`;
  const archive = `${name}-${version}.tgz`;
  if (existsSync(join(cwd, archive))) return `./${archive}`;
  const [npm, ...args] = ['npm', 'pack', '--ignore-scripts', '--loglevel=error', '--pack-destination', cwd];
  const run = await execa(npm, args, { cwd: ownPackage(), reject: false, stdin: 'ignore', all: true });
  if (run.exitCode !== 0) {
    throw new QuorateError(
      'QRT-INSTALL',
      `Quorate could not be packed for the project:\n${maskShapes(run.all || run.shortMessage || '')}`,
      'Nothing was written. Install the archive of Quorate here with your package manager, and run the command again.',
    );
  }
  print(`wrote ${archive}`);
  return `./${archive}`;
}

/**
 * Installs packages, or only prints the command.
 *
 * @throws QuorateError `QRT-INSTALL`
 */
export async function install(
  { cwd, note }: CommandIO,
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
    `the packages of the project could not be installed:\n${maskShapes(run.all || run.shortMessage || '')}`,
    `Fix the error above, then run \`${command}\`; the files are written.`,
  );
}
