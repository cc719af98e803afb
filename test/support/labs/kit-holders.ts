import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readPrivateKey, reformatKey } from 'openpgp';
import { expect } from 'vitest';
import type { Lab, RunOptions } from './lab.js';
import { person } from './people.js';

/** Share holders with key files. Their directory outlives every project. */
export class KitHolders {
  private constructor(readonly dir: string) {}

  /** Writes `NAME.key`, and `public/NAME.asc`. */
  static async create(dir: string, names: readonly string[]): Promise<KitHolders> {
    mkdirSync(join(dir, 'public'), { recursive: true });
    for (const name of names) {
      const { armored, pair } = await person(name);
      writeFileSync(join(dir, 'public', `${name}.asc`), armored);
      writeFileSync(join(dir, `${name}.key`), pair.private);
    }
    return new KitHolders(dir);
  }

  /** Writes a stack of local nodes, for which two of these holders are needed. */
  writeProject(
    { dir, environment: name }: Lab,
    engine: string,
    seal: string,
    further = '',
    nodes = 1,
    machines = 'process',
  ): void {
    const main = `import { App, LocalBackend, TerraformStack } from 'cdktf';
import { Custody, Engine, HaCluster, Platform, Seal, Snapshots, shareHolders } from 'quorate';
const app = new App();
const stack = new TerraformStack(app, '${name}');
new LocalBackend(stack, { path: '../../../.quorate/${name}/terraform.tfstate' });
const custody = Custody.pgp({ recipients: shareHolders('holders'), threshold: 2 });
new HaCluster(stack, 'vault', { engine: ${engine}, seal: ${seal}, platform: Platform.local({ machines: '${machines}' }), nodes: ${nodes}, custody, deletionProtection: false, ${further} });
app.synth();`;
    cpSync(join(this.dir, 'public'), join(dir, 'holders'), { recursive: true });
    writeFileSync(join(dir, 'cdktf.json'), '{ "app": "node --import tsx main.ts" }');
    writeFileSync(join(dir, 'main.ts'), main);
  }

  /** Replaces the holder's public key by an export of the same key that has expired. */
  async expire(name: string): Promise<void> {
    const privateKey = await readPrivateKey({ armoredKey: readFileSync(this.key(name), 'utf8') });
    const { publicKey } = await reformatKey({ privateKey, userIDs: [{ name }], keyExpirationTime: 1 });
    writeFileSync(join(this.dir, 'public', `${name}.asc`), publicKey);
  }

  key(name: string): string {
    return join(this.dir, `${name}.key`);
  }

  /** The kit of this holder in an export. */
  kit(dir: string, name: string): string {
    const found = readdirSync(dir).filter((file) => file.startsWith('kit-') && file.includes(`-${name}-`));
    expect(found).toHaveLength(1);
    return join(dir, found.join());
  }

  /** The options with which these holders open their kits. */
  options(dir: string, ...names: string[]): string[] {
    return ['--kit', ...names.map((name) => this.kit(dir, name)), '--key', ...names.map((name) => this.key(name))];
  }

  /** Does the work with the variables of a workstation whose gpg has only this holder's key. */
  async atWorkstationOf<T>(name: string, work: (variables: Record<string, string>) => Promise<T>): Promise<T> {
    const variables = { GNUPGHOME: mkdtempSync(join(tmpdir(), 'gnupg-')) };
    const options = { env: { ...process.env, ...variables }, stdio: 'pipe' } as const;
    execFileSync('gpg', ['--batch', '--quiet', '--import', this.key(name)], options);
    try {
      return await work(variables);
    } finally {
      execFileSync('gpgconf', ['--kill', 'all'], options);
      rmSync(variables.GNUPGHOME, { recursive: true, force: true });
    }
  }

  /** Runs a script whose gpg has only this holder's key. */
  withGpg(name: string, script: string, ...args: string[]): string {
    const prepared = `export GNUPGHOME=$(mktemp -d); trap 'gpgconf --kill all; rm -rf "$GNUPGHOME"' EXIT
gpg --batch --quiet --import '${this.key(name)}'\n${script}`;
    return execFileSync('sh', ['-ec', prepared, 'sh', ...args], { encoding: 'utf8', stdio: 'pipe' });
  }
}

/** Runs Quorate, expects this exit code, and returns all its output. */
export async function exitsWith(
  code: number,
  lab: Lab,
  args: readonly string[],
  options: RunOptions = {},
): Promise<string> {
  const { exitCode, text } = await lab.quorate(args, options);
  expect(exitCode, text).toBe(code);
  return text;
}
