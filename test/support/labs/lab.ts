import { randomBytes } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { execa } from 'execa';
// @ts-expect-error -- scripts run before anything is installed, so they are plain JavaScript without types
import { isFresh } from '../../../scripts/bundle.mjs';
import { type StatusReport, statusReport } from '../../../src/schema/index.js';
import { isStoreKey } from '../../../src/state/index.js';
import { STORE_ROOTS } from '../../../src/state/store-keys.js';
import { recordCommand } from '../../runner/commands.js';
import { NEW, SEAL } from './engine.js';
import { MACHINES } from './platform.js';

const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url));
/** What a checkout needs to synthesise, deploy and run `quorate`. */
const NEEDED = [
  'bin',
  'cdktf.json',
  'engines',
  'package-lock.json',
  'package.json',
  'scripts',
  'src',
  'stacks',
  'templates',
];

export interface LabOptions {
  /** Beginning of the environment's name, at most 20 characters. @default 'lab' */
  readonly label?: string;
  /** Name of the environment, to open a second checkout of one that exists. @default the label and a random end */
  readonly environment?: string;
  /** Variables of every command, for example `QUORATE_LAB_NODES`. @default none */
  readonly variables?: Readonly<Record<string, string>>;
  /** Text of `stacks/main.ts` for this environment. @default one `LabStack` of that name */
  readonly main?: (environment: string) => string;
  /** Directory of the sources and their node_modules. @default this checkout */
  readonly checkout?: string;
}

export interface RunOptions {
  /** What the command reads on standard input. @default nothing */
  readonly input?: string;
  /** Beside those of the lab. */
  readonly variables?: Readonly<Record<string, string>>;
  /** @default the project's directory */
  readonly cwd?: string;
  /** Receives every line of output as soon as it is printed. @default none */
  readonly onLine?: (line: string) => void;
}

export interface Outcome {
  readonly exitCode: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
  /** Both streams in order, without colours. */
  readonly text: string;
}

/** A command under way; `ended` never rejects. */
export interface Started {
  readonly pid: number;
  readonly ended: Promise<Outcome>;
}

/**
 * A checkout of this project in a temporary directory, with an environment (and so addresses) and a home of its own, so
 * that labs of several suites can run side by side and none touches the developer's.
 *
 * - `Lab.create({ label: 'cli' })` copies the sources and links node_modules; nothing runs yet.
 * - `deploy()` is `quorate deploy`, `cdktfDeploy()` is `cdktf deploy`; they throw with everything printed when that fails.
 * - `tryDeploy()`, `cdktf(...)`, `quorate(...)` and `run(...)` give exit code and output, and never throw.
 * - `start(...)` gives the running command (leader of its own process group), for tests that kill or interrupt it.
 * - `status()` is the parsed `quorate status --json`.
 * - `remove()` in `afterAll`: `quorate down --force` and the directory; safe to call when nothing was deployed.
 * - A second checkout of the same environment: `Lab.create({ environment: lab.environment })`, then copy
 *   `lab.store` (`.quorate/<environment>`) to `other.store`.
 *
 * @example
 * const lab = Lab.create({ label: 'scale', variables: { QUORATE_LAB_NODES: '5' } });
 * afterAll(() => lab.remove());
 * test('…', async () => { await lab.deploy(); expect((await lab.status()).voters).toBe(5); });
 */
export class Lab {
  static create(options: LabOptions = {}): Lab {
    const { label = 'lab', environment = `${label}-${randomBytes(3).toString('hex')}` } = options;
    const variables = { QUORATE_LAB_MACHINES: MACHINES, ...NEW, ...options.variables };
    const root = mkdtempSync(path.join(tmpdir(), `${label}-`));
    const dir = path.join(root, 'project');
    mkdirSync(path.join(root, 'home'));
    const lab = new Lab(root, dir, environment, variables, options.main ?? labStack);
    lab.takeSources(options.checkout);
    return lab;
  }

  /** An empty project in which the built package is installed, as users have it. */
  static installed(environment: string): Lab {
    const root = mkdtempSync(path.join(tmpdir(), 'installed-'));
    const lab = new Lab(root, path.join(root, 'project'), environment, { CI: '' }, labStack);
    const modules = path.join(lab.dir, 'node_modules');
    for (const dir of [lab.home, path.join(modules, '.bin')]) mkdirSync(dir, { recursive: true });
    lab.installPackage();
    for (const name of ['cdktf', 'constructs', 'tsx'])
      symlinkSync(path.join(CHECKOUT, 'node_modules', name), path.join(modules, name));
    symlinkSync('../quorate/bin/quorate.mjs', path.join(modules, '.bin/quorate'));
    lab.#command = 'node_modules/quorate/bin/quorate.mjs';
    return lab;
  }

  #command = 'bin/quorate.mjs';
  /** Whether a deploy prints each step with its reason, which explains a failed test. */
  showsSteps = true;

  private constructor(
    private readonly root: string,
    /** The project's directory. */
    public dir: string,
    readonly environment: string,
    private readonly variables: Readonly<Record<string, string>>,
    private readonly main: (environment: string) => string,
  ) {}

  /** Replaces the installed package by that of a built checkout, as an update does. */
  installPackage(checkout: string = CHECKOUT): void {
    const installed = path.join(this.dir, 'node_modules/quorate');
    rmSync(installed, { recursive: true, force: true });
    for (const name of ['bin', 'dist', 'package.json'])
      cpSync(path.join(checkout, name), path.join(installed, name), { recursive: true });
  }

  /** Replaces the sources by those of a checkout, as an update does; the environment stays. */
  takeSources(checkout: string = CHECKOUT): void {
    for (const name of [...NEEDED, 'dist', 'node_modules']) {
      rmSync(path.join(this.dir, name), { recursive: true, force: true });
    }
    for (const name of NEEDED) {
      cpSync(path.join(checkout, name), path.join(this.dir, name), { recursive: true });
    }
    if (checkout === CHECKOUT && isFresh()) copyPrograms(this.dir);
    symlinkSync(path.join(checkout, 'node_modules'), path.join(this.dir, 'node_modules'));
    writeFileSync(path.join(this.dir, 'stacks', 'main.ts'), this.main(this.environment));
  }

  /** The command that runs every command of this lab, for example in another namespace. */
  wrapper: readonly string[] = [];

  /** The home directory of its commands. */
  get home(): string {
    return path.join(this.root, 'home');
  }

  /** Gives the project's directory another name. */
  move(): void {
    const moved = path.join(this.root, `project-${randomBytes(3).toString('hex')}`);
    renameSync(this.dir, moved);
    this.dir = moved;
  }

  /** `.quorate/<environment>`. */
  get store(): string {
    return path.join(this.dir, '.quorate', this.environment);
  }

  /** `quorate deploy` of the environment. Throws with everything it printed unless it exits with 0. */
  async deploy(variables: Readonly<Record<string, string>> = {}): Promise<Outcome> {
    return succeeded(await this.tryDeploy({ variables }));
  }

  /** The same for a deploy that may fail: it gives exit code and output. */
  tryDeploy(options: RunOptions = {}): Promise<Outcome> {
    return this.quorate(['deploy', this.environment, '--auto-approve'], options);
  }

  /** `deploy()` by `cdktf deploy`, which takes seconds longer and prints Terraform's own text. */
  async cdktfDeploy(
    variables: Readonly<Record<string, string>> = {},
    onLine?: (line: string) => void,
  ): Promise<Outcome> {
    const reported = onLine && { onLine };
    return succeeded(await this.cdktf(['deploy', this.environment, '--auto-approve'], { variables, ...reported }));
  }

  cdktf(args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    return this.run(path.join(this.dir, 'node_modules/.bin/cdktf'), args, options);
  }

  quorate(args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    return this.run(process.execPath, [path.join(this.dir, this.#command), ...args], options);
  }

  async status(environment = this.environment): Promise<StatusReport> {
    const { stdout, text } = await this.quorate(['status', environment, '--json']);
    if (!stdout.startsWith('{')) throw new Error(`quorate status gave no report:\n${text}`);
    return statusReport.parse(JSON.parse(stdout));
  }

  async run(file: string, args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    const [program = file, ...words] = [...this.wrapper, file, ...args];
    const child = execa(program, words, { ...this.options(options), all: true });
    if (options.onLine) createInterface({ input: child.all }).on('line', options.onLine);
    return outcomeOf([file, ...args], await child);
  }

  /** Starts a command as the leader of a process group of its own. */
  start(file: string, args: readonly string[], options: RunOptions = {}): Started {
    const child = execa(file, args, { ...this.options(options), all: true, detached: true, cleanup: false });
    if (child.pid === undefined) throw new Error(`${file} did not start`);
    if (options.onLine) createInterface({ input: child.all }).on('line', options.onLine);
    return { pid: child.pid, ended: child.then((result) => outcomeOf([file, ...args], result)) };
  }

  /** Ends the environment and removes the directory, whatever state they are in. */
  async remove(): Promise<void> {
    const unknown = this.unknownDocuments();
    const { exitCode, text } = await this.quorate(['down', this.environment, '--force']);
    if (exitCode !== 0) throw new Error(`${this.dir} is kept, because quorate down failed:\n${text}`);
    rmSync(this.root, { recursive: true, force: true });
    if (unknown.length === 0) return;
    throw new Error(`src/state/store-keys.ts lacks documents that would survive in a bucket: ${unknown.join(', ')}`);
  }

  /** Documents of the store that only a directory would lose with the environment. */
  private unknownDocuments(): readonly string[] {
    // The directory has more than the store: machines, snapshots, Terraform's state.
    const dirs = STORE_ROOTS.filter((root) => root.endsWith('/') && root !== 'machines/');
    const files = dirs.flatMap((dir) => {
      const location = path.join(this.store, dir);
      return existsSync(location) ? readdirSync(location, { recursive: true, withFileTypes: true }) : [];
    });
    return files
      .filter((file) => file.isFile() && !file.name.startsWith('.'))
      .map((file) => path.relative(this.store, path.join(file.parentPath, file.name)))
      .filter((key) => !isStoreKey(key));
  }

  private options({ input = '', variables = {}, cwd = this.dir }: RunOptions) {
    return {
      cwd,
      input,
      env: { ...this.environmentVariables(), ...variables },
      extendEnv: false,
      reject: false,
    } as const;
  }

  /** Only tools, engine cache and runtime directory are those of the developer. */
  environmentVariables(): Record<string, string> {
    const { PATH = '', TMPDIR, XDG_RUNTIME_DIR, XDG_CACHE_HOME = path.join(homedir(), '.cache') } = process.env;
    return {
      PATH,
      XDG_CACHE_HOME,
      ...(TMPDIR && { TMPDIR }),
      ...(XDG_RUNTIME_DIR && { XDG_RUNTIME_DIR }),
      HOME: this.home,
      CHECKPOINT_DISABLE: '1',
      AWS_EC2_METADATA_DISABLED: 'true',
      QUORATE_ENGINE_NEWS: 'off',
      DISABLE_VERSION_CHECK: '1',
      CI: '1',
      FORCE_COLOR: '0',
      ...(this.showsSteps && { QUORATE_DETAILS: '1' }),
      QUORATE_LAB_SEAL: SEAL,
      // As on other platforms, clients reach standbys too.
      QUORATE_LAB_SPREAD: '1',
      ...this.variables,
    };
  }
}

function succeeded(outcome: Outcome): Outcome {
  if (outcome.exitCode !== 0) throw new Error(`the deploy exited with ${outcome.exitCode}:\n${outcome.text}`);
  return outcome;
}

function outcomeOf(
  command: readonly string[],
  result: { exitCode?: number; stdout: string; stderr: string; all: string },
): Outcome {
  const { exitCode, stdout, stderr, all } = result;
  recordCommand(command, exitCode);
  return { exitCode, stdout, stderr, text: stripVTControlCharacters(all) };
}

/** Copies the bundled programs, which only depend on the sources. The copy bundles the stacks itself. */
function copyPrograms(dir: string): void {
  const filter = (source: string): boolean => path.basename(source) !== 'stacks.mjs';
  cpSync(path.join(CHECKOUT, 'dist'), path.join(dir, 'dist'), { recursive: true, filter });
}

function labStack(environment: string): string {
  return [
    "import { App } from 'cdktf';",
    "import { LabStack } from './lab.js';",
    'const app = new App();',
    `new LabStack(app, '${environment}');`,
    'app.synth();',
    '',
  ].join('\n');
}
