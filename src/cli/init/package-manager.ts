import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** A package manager, as the files and messages of a project use it. */
export interface PackageManager {
  readonly lockFile: string;
  /** Adds packages for development; their names follow. */
  readonly add: readonly [program: string, ...args: string[]];
  /** Installs exactly what the lock file names, and runs no script of a package: see docs/guides/ci-security.md. */
  readonly install: string;
  /** Lines of a GitHub workflow that follow the version of its `setup-node`. */
  readonly setup: string;
  /** What stands before the name of a program that the project has installed. */
  readonly run: string;
  /** Quorate's command for unattended jobs. If the project lacks it, npx would run a registry's package of that name. */
  readonly quorate: string;
}

const NPM: PackageManager = {
  lockFile: 'package-lock.json',
  add: ['npm', 'install', '--save-dev', '--no-audit', '--no-fund'],
  install: 'npm ci --ignore-scripts',
  setup: '\n          cache: npm',
  run: 'npx',
  quorate: 'npm exec --offline --no -- quorate',
};

const PNPM: PackageManager = {
  lockFile: 'pnpm-lock.yaml',
  add: ['pnpm', 'add', '--save-dev'],
  install: 'corepack enable && pnpm install --frozen-lockfile --ignore-scripts',
  setup: '',
  run: 'pnpm',
  quorate: 'pnpm quorate',
};

const YARN: PackageManager = {
  lockFile: 'yarn.lock',
  add: ['yarn', 'add', '--dev'],
  install: 'corepack enable && yarn install --frozen-lockfile --ignore-scripts',
  setup: '',
  // With Plug'n'Play there is no node_modules, where npx looks before it asks the registry.
  run: 'yarn',
  quorate: 'yarn --silent quorate',
};

/** Yarn 2 and newer do not know the options of Yarn 1. */
const NEWER_YARN: PackageManager = {
  ...YARN,
  quorate: 'yarn quorate',
  install: 'corepack enable && yarn install --immutable --mode=skip-build',
};

const lockedIn = (dir: string) => [PNPM, YARN, NPM].find(({ lockFile }) => existsSync(join(dir, lockFile)));

/** This directory or the nearest one above it that has a lock file: workspaces share one. */
export function lockDirectoryOf(dir: string): string | undefined {
  if (lockedIn(dir)) return dir;
  return dirname(dir) === dir ? undefined : lockDirectoryOf(dirname(dir));
}

/** The package manager of that lock file, or npm. */
export function packageManagerOf(project: string): PackageManager {
  const dir = lockDirectoryOf(project) ?? project;
  const found = lockedIn(dir) ?? NPM;
  return found === YARN && /^__metadata:/m.test(readFileSync(join(dir, YARN.lockFile), 'utf8')) ? NEWER_YARN : found;
}
