import { execFile, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { onTestFinished, vi } from 'vitest';
import { HostShell } from '../../../src/drivers/index.js';
import type { Host } from '../../../src/schema/index.js';
import { temporaryDir } from '../state/temporary-dir.js';
import { until } from '../until.js';
import { HAS_SSHD, type Sshd } from './sshd.js';

/** Scripts run as root, and the test's sshd admits only the user who started it. */
export const HAS_ROOT_SSHD = HAS_SSHD && process.getuid?.() === 0;

export const run = promisify(execFile);

/** An operator's home directory, which is also the project. Its paths have characters that `ssh` would expand. */
export class Workstation {
  private constructor(readonly home: string) {}

  static async create(): Promise<Workstation> {
    const home = join(await temporaryDir(), `o'b "%h"`);
    await mkdir(join(home, '.ssh'), { recursive: true });
    vi.stubEnv('HOME', home).stubEnv('XDG_RUNTIME_DIR', home).stubEnv('SSH_AUTH_SOCK', undefined);
    onTestFinished(() => void vi.unstubAllEnvs());
    return new Workstation(home);
  }

  /** Writes a private file below the home directory, and returns its path. */
  async write(name: string, ...lines: string[]): Promise<string> {
    await writeFile(join(this.home, name), `${lines.join('\n')}\n`, { mode: 0o600 });
    return join(this.home, name);
  }

  /** The host of a stack for this server: its key is pinned, and its operator's key is the identity file. */
  async hostFor({ target }: Sshd, other: Partial<Host> = {}): Promise<Host> {
    const { host: address, port = null, user, hostKey, privateKey } = target;
    await this.write(`key ${port}`, privateKey);
    return { address, port, user, host_key: hostKey, identity_file: `key ${port}`, ...other };
  }

  /** Logs in and returns the output of `echo ok`. */
  echo(host: Host, way: Partial<Parameters<typeof HostShell.on>[1]> = {}): Promise<string> {
    return HostShell.on(host, { project: this.home, ...way }, (shell) => shell.run('echo', 'echo ok'));
  }

  async newKey(name: string, type = 'ed25519', passphrase = ''): Promise<{ file: string; line: string }> {
    const file = join(await temporaryDir(), name);
    await run('ssh-keygen', ['-q', '-t', type, '-N', passphrase, '-f', file]);
    return { file, line: (await readFile(`${file}.pub`, 'utf8')).trim() };
  }

  /** Starts an agent with these key files. With `confirmSeconds`, each signature takes that long to be confirmed. */
  async startAgent(files: readonly string[], confirmSeconds = 0): Promise<void> {
    const directory = await temporaryDir();
    const [socket, askpass] = [join(directory, 'agent'), join(directory, 'askpass')];
    await writeFile(askpass, `#!/bin/sh\nsleep ${confirmSeconds}\n`, { mode: 0o700 });
    const env = { ...process.env, SSH_ASKPASS: askpass, SSH_ASKPASS_REQUIRE: 'force' };
    const agent = spawn('ssh-agent', ['-D', '-a', socket], { env, stdio: 'ignore' });
    onTestFinished(() => void agent.kill());
    await until('the agent listens', async () => existsSync(socket) || { not: socket });
    vi.stubEnv('SSH_AUTH_SOCK', socket);
    await run('ssh-add', [...(confirmSeconds > 0 ? ['-c'] : []), ...files]);
  }
}

/** The line of `known_hosts` for this server. */
export function knownHost({ target }: Sshd, key = target.hostKey): string {
  return `[${target.host}]:${target.port} ${key}`;
}
