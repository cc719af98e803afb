import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { decryptMessage } from '../../../src/custody/index.js';
import { sha256Of } from '../../../src/lib/index.js';
import { testEngine } from '../engine/test-engine.js';
import { Lab, type Outcome } from '../labs/lab.js';
import { mainOf } from '../labs/main-of.js';
import { type Person, person } from '../labs/people.js';
import { releasedCheckout } from '../labs/released.js';
import { environmentOf, HOLDERS, isSince, type Release, THRESHOLD } from './releases.js';

/** Journals record the host name, so every command gets a neutral one. */
const ON_WORKSTATION = ['unshare', '--uts', 'sh', '-c', 'hostname workstation && exec "$@"', 'sh'];

/** A lab of one node that only the programs of a release touch. */
export class OldLab {
  private constructor(
    readonly release: Release,
    readonly lab: Lab,
    private readonly people: readonly Person[],
  ) {}

  static async create(release: Release): Promise<OldLab> {
    const people = release.custody === 'pgp' ? await Promise.all(HOLDERS.map(person)) : [];
    const binary = await testEngine(release.engine.version, release.engine.name);
    const main = stackOf(release, people, await sha256Of(binary));
    const checkout = await releasedCheckout(release.commit);
    const lab = Lab.create({ label: 'frozen', environment: environmentOf(release), main: () => main, checkout });
    lab.wrapper = ON_WORKSTATION;
    symlinkSync(binary, path.join(lab.dir, 'engine'));
    return new OldLab(release, lab, people);
  }

  /** Runs a command of the release, such as `keys rotate`, on the environment, and returns its standard output. */
  async run(command: string, options: readonly string[] = [], input = ''): Promise<string> {
    const args = [...command.split(' '), this.lab.environment, ...options];
    return stdoutOf(command, await this.lab.quorate(args, { input }));
  }

  async deploy(): Promise<void> {
    if (isSince(this.release, '4422575b')) await this.lab.deploy();
    else await this.lab.cdktfDeploy();
  }

  /** Runs a command for which each holder gives a share, and returns the last output. A lab has its own shares. */
  async ceremony(command: string, ...exportOptions: string[]): Promise<string> {
    if (this.release.custody === 'lab') return await this.run(command, ['--json']);
    let output = '';
    for (const share of await this.shares(exportOptions)) output = await this.run(command, ['--json'], `${share}\n`);
    return output;
  }

  /** Runs the engine's own command line against the cluster. */
  async engine(token: string, ...args: string[]): Promise<void> {
    const script = `${await this.run('env')}\nexec ./engine "$@"`;
    const variables = { VAULT_TOKEN: token };
    stdoutOf(args.join(' '), await this.lab.run('sh', ['-c', script, 'sh', ...args], { variables }));
  }

  /** Writes the private keys that open the shares. */
  writeKeys(dir: string): void {
    mkdirSync(dir);
    for (const [index, { pair }] of this.people.entries()) {
      writeFileSync(path.join(dir, `${HOLDERS[index]}.key`), pair.private);
    }
    if (this.release.custody === 'pgp') return;
    const { private: key } = JSON.parse(readFileSync(path.join(this.lab.store, 'working/keys/lab'), 'utf8'));
    writeFileSync(path.join(dir, 'lab.key'), key);
  }

  private async shares(exportOptions: readonly string[]): Promise<string[]> {
    const dir = path.join(this.lab.home, 'shares');
    rmSync(dir, { recursive: true, force: true });
    await this.run('keys export', ['--to', dir, ...exportOptions]);
    const files = readdirSync(dir).filter((file) => file.startsWith('share-'));
    const messages = files.map((file) => readFileSync(path.join(dir, file), 'base64'));
    const present = this.people.slice(0, THRESHOLD);
    return await Promise.all(present.map(({ pair }) => Promise.any(messages.map((one) => decryptMessage(one, pair)))));
  }
}

function stdoutOf(command: string, { exitCode, stdout, text }: Outcome): string {
  if (exitCode !== 0) throw new Error(`${command} exited with ${exitCode}:\n${text}`);
  return stdout;
}

function stackOf(release: Release, people: readonly Person[], sha256: string): string {
  const { engine, seal, custody } = release;
  const recipients = people.map(({ armored }) => armored);
  const holders = custody === 'pgp' ? { recipients } : { shares: HOLDERS.length };
  // The first release would build its Vault from the Go module.
  const file = `Engine.file(${JSON.stringify({ ...engine, path: 'engine', sha256 })})`;
  return mainOf([{ environment: environmentOf(release) }], {
    engine: engine.name === 'vault' ? file : `Engine.openbao('${engine.version}')`,
    nodes: '1',
    seal: `Seal.${seal}()`,
    custody: `Custody.${custody}(${JSON.stringify({ ...holders, threshold: THRESHOLD })})`,
    snapshots: "Snapshots.every('7d')",
    policies: JSON.stringify({ reader: 'path "kept/*" { capabilities = ["read"] }' }),
    authMethods: "{ approle: { type: 'approle' } }",
  });
}
