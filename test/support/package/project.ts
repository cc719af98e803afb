import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect } from 'vitest';
import { recordCommand } from '../../runner/commands.js';

export const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url));

/** Ten lines of a stack, as a user writes them; the imports are those of an ES module. */
export const MAIN = `import { App, LocalBackend, TerraformStack } from 'cdktf';
import { Engine, HaCluster, Platform } from 'quorate';

const app = new App();
const stack = new TerraformStack(app, 'lab');
new LocalBackend(stack, { path: '../../../.quorate/lab/terraform.tfstate' });
new HaCluster(stack, 'vault', { engine: Engine.vault('1.21.4'), platform: Platform.local(), nodes: 1 });
app.synth();
`;

/** Packs this checkout with `npm pack` and returns the path of the archive. */
export async function pack(dir: string): Promise<string> {
  const { stdout } = await execa('npm', ['pack', '--json', '--pack-destination', dir], { cwd: CHECKOUT });
  // Output of the build may come before the JSON.
  const name = /"filename": "([^"]+)"/.exec(stdout)?.[1] ?? '';
  return path.join(dir, name);
}

/** Packs this checkout as users do who have nothing but the URL of its repository, and returns the path of the archive. */
export async function packFromRepository(dir: string): Promise<string> {
  const repository = path.join(dir, 'quorate.git');
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  const env = { GIT_DIR: repository, GIT_WORK_TREE: CHECKOUT };
  // Files as they are now, committed or not, without a link to node_modules.
  for (const args of [
    ['init', '--quiet'],
    ['add', '--all', '.'],
    ['rm', '--cached', '--quiet', '--ignore-unmatch', 'node_modules'],
    [...author, 'commit', '-qm', 'all'],
  ])
    await execa('git', args, { cwd: CHECKOUT, env });
  const source = `git+file://${repository}`;
  const { stdout } = await execa('npm', ['pack', '--ignore-scripts=false', source], { cwd: dir });
  return path.join(dir, stdout.trim().split('\n').at(-1) ?? '');
}

/** A project outside of this checkout, in a directory whose name has a space. */
export class Project {
  readonly root = mkdtempSync(path.join(tmpdir(), 'quorate-package-'));
  readonly dir = path.join(this.root, 'my project');
  /** Name of its lab: two labs with the same name would have the same addresses. */
  readonly lab = `package-${randomBytes(3).toString('hex')}`;

  constructor(manifest: object = { private: true }) {
    mkdirSync(this.dir);
    this.write('package.json', JSON.stringify(manifest));
  }

  write(name: string, text: string): void {
    const file = path.join(this.dir, name);
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, text);
  }

  /** Changes a file that has this text. */
  edit(name: string, from: string, to: string): void {
    const text = readFileSync(path.join(this.dir, name), 'utf8');
    if (!text.includes(from)) throw new Error(`${name} has no ${from}:\n${text}`);
    this.write(name, text.replace(from, to));
  }

  /** Runs a program here, or in a directory below; never throws on an exit code. */
  async run(file: string, args: readonly string[], variables: Readonly<Record<string, string>> = {}, below = '.') {
    const env = { CHECKPOINT_DISABLE: '1', TF_CLI_CONFIG_FILE: '/dev/null', FORCE_COLOR: '0', ...variables };
    const cwd = path.join(this.dir, below);
    const { exitCode, all } = await execa(file, args, { cwd, env, reject: false, all: true });
    recordCommand([file, ...args], exitCode);
    return { exitCode, text: all };
  }

  /** Runs a program of node_modules. */
  tool(name: string, ...args: readonly string[]) {
    return this.run(path.join(this.dir, 'node_modules/.bin', name), args);
  }

  /** Names and sizes of all files in node_modules. */
  installed(): Readonly<Record<string, number>> {
    const modules = path.join(this.dir, 'node_modules');
    const entries = readdirSync(modules, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    const files = entries.map((entry) => path.join(entry.parentPath, entry.name));
    return Object.fromEntries(files.map((file) => [path.relative(modules, file), statSync(file).size]));
  }

  remove(): void {
    rmSync(this.root, { recursive: true, force: true });
  }
}

/**
 * Does what the README says: a project made by `quorate init`, and its lab, here of one node, deployed and taken down.
 *
 * @param run - how the project runs `quorate`
 * @param meanwhile - called while the lab is there
 */
export async function followReadme(
  project: Project,
  run: (...args: readonly string[]) => ReturnType<Project['run']>,
  meanwhile: () => Promise<void> = async () => undefined,
): Promise<void> {
  const quorate = async (...args: string[]) => {
    const { exitCode, text } = await run(...args);
    expect(exitCode, text).toBe(0);
    return text;
  };
  await quorate('init', '--yes');
  project.edit('main.ts', "(app, 'lab')", `(app, '${project.lab}')`);
  project.edit('stacks/lab.ts', 'nodes: 3', 'nodes: 1');
  try {
    await quorate('deploy', project.lab, '--auto-approve');
    expect(await quorate('status', project.lab)).toMatch(/: healthy, .*; 1 voter/s);
    await meanwhile();
  } finally {
    await quorate('down', project.lab, '--force');
  }
}
