import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { commandFor, loginName, ShellSession, SystemSsh } from '../../channel/index.js';
import { hexSha256, shellWord } from '../../lib/index.js';
import { type Host, hasCode, QuorateError, reasonOf, sizeIn, visible } from '../../schema/index.js';
import { type Bucket, type Condition, inByteOrder, type Refusal } from '../bucket.js';
import { definitionsFor, EXIT } from './script.js';

/** A shell holds an object in memory, and some read it byte by byte. */
const LARGEST_BYTES = 16 * 1024 ** 2;
const LOGIN_FIX = 'Check that `ssh` logs in to it without a prompt, and its entry in cdktf.json.';
const HOST_KEY_FIX = 'Confirm its fingerprint on a terminal, or pin its key with `quorate store move --host-key`.';

class Refused extends Error {
  constructor(readonly refusal: Refusal) {
    super(refusal);
  }
}

/**
 * A directory on a server that the operator reaches with the system's `ssh`; an object is a file, and its tag is its
 * checksum. Unlike SFTP, a shell can compare and replace a file under a lock, which an environment's store needs.
 */
export class SshDirectory implements Omit<Bucket, 'upload'> {
  readonly url: string;
  #session: Promise<ShellSession> | undefined;

  /**
   * @param directory absolute path on the server
   * @param project the directory to which the host's `identity_file` is relative
   */
  constructor(
    private readonly host: Host,
    private readonly directory: string,
    private readonly project: string,
  ) {
    this.url = `ssh://${loginName(host)}${host.port === null ? '' : `:${host.port}`}${directory}/`;
  }

  /**
   * Creates the directory in its parent, unless it exists.
   *
   * @returns who can use it: the account that logged in, or the directory's group
   */
  async create(): Promise<'account' | 'group'> {
    return (await this.#run('create')).at(-1) === 'group' ? 'group' : 'account';
  }

  /** Runs a script on the server, and returns the lines that it prints. */
  async inspect(script: string): Promise<readonly string[]> {
    return await this.#run(script);
  }

  async get(key: string): ReturnType<Bucket['get']> {
    const body = Buffer.from((await this.#run(`get ${shellWord(key)}`)).join(''), 'base64');
    return { body: Readable.from([body]), etag: hexSha256(body) };
  }

  async head(): ReturnType<Bucket['head']> {
    return { size: undefined, isVersioned: false };
  }

  async put(key: string, body: Uint8Array, condition?: Condition): Promise<string> {
    if (body.length > LARGEST_BYTES) {
      const limit = sizeIn(LARGEST_BYTES, 'MiB');
      throw problem(`it has ${body.length} bytes, and the limit is ${limit}`, 'Move the store to a bucket.');
    }
    const expected = condition === undefined ? 'any' : 'absent' in condition ? 'absent' : condition.etag;
    const tag = hexSha256(body);
    await this.#run(`put ${shellWord(key)} ${shellWord(expected)} ${tag} '${Buffer.from(body).toString('base64')}'`);
    return tag;
  }

  async delete(key: string): ReturnType<Bucket['delete']> {
    await this.#run(`remove ${shellWord(key)}`);
    return { isVersioned: false };
  }

  /** A file has no earlier versions. */
  async deleteVersions(): Promise<void> {}

  /** @param prefix empty, or ends with a slash */
  async list(prefix: string, after = ''): Promise<string[]> {
    const files = await this.#run(`list ${shellWord(prefix.slice(0, -1))}`);
    return inByteOrder(
      files.map((file) => file.replace(/^\.\/+/, '')),
      after,
    );
  }

  refusalOf(error: unknown): Refusal | undefined {
    return error instanceof Refused ? error.refusal : undefined;
  }

  async close(): Promise<void> {
    const session = this.#session;
    this.#session = undefined;
    (await session?.catch(() => undefined))?.close();
  }

  async #run(command: string): Promise<readonly string[]> {
    const { code, lines } = await (await this.#open()).run(command).catch((error: Error) => {
      throw problem(error.message, `Check that ${this.host.address} can be reached, then run the command again.`);
    });
    if (code === 0) return lines;
    throw this.#failure(code, visible(lines.slice(-3).join(' ').slice(-300)), command === 'create');
  }

  #failure(code: number, said: string, isCreation: boolean): Error {
    const { address } = this.host;
    const parent = posix.dirname(this.directory);
    if (code === EXIT.noObject) return new Refused('no-object');
    if (code === EXIT.condition) return new Refused('condition');
    if (code === EXIT.noTool) return problem(`${address} has no ${said}`, 'Install coreutils and util-linux there.');
    if (code === EXIT.exposed) {
      const fix = `Run \`chmod o-rwx ${shellWord(this.directory)}\` there.`;
      return problem(`every user of ${address} can write to ${this.directory}`, fix);
    }
    if (code === EXIT.noDirectory && isCreation) {
      const fix = `Create it there for the operators' group: sudo install -d -m 2770 -g GROUP ${shellWord(parent)}`;
      return problem(`there is no directory ${parent} on ${address}`, fix);
    }
    if (code === EXIT.noDirectory) {
      const fix = 'Mount its disk, restore it from a backup, or correct its entry in cdktf.json.';
      return problem(`there is no directory ${this.directory} on ${address}`, fix);
    }
    if (code === EXIT.denied || /Permission denied/.test(said)) {
      const fix = `Your account there has to own ${parent}, or be in its group. A new group applies to new logins: wait a minute for the shared connection to end.`;
      return problem('permission denied', fix);
    }
    return problem(said || `exit ${code}`, `Check ${this.directory} and its disk on ${address}.`);
  }

  /** All calls share one session; one that has ended is replaced. Calls that wait for a login share its failure. */
  #open(): Promise<ShellSession> {
    const last = this.#session ?? Promise.resolve(undefined);
    const next = last.then((session) => (session?.isOpen ? session : this.#connect()));
    this.#session = next;
    next.catch(() => {
      if (this.#session === next) this.#session = undefined;
    });
    return next;
  }

  async #connect(): Promise<ShellSession> {
    try {
      const ssh = await logInToStore(this.host, this.project);
      const session = new ShellSession(ssh, definitionsFor(this.directory));
      // A single command says why an account does not run a shell.
      await session.run('true').catch(() => ssh.run('true').finally(() => ssh.close()));
      return session;
    } catch (error) {
      throw error instanceof QuorateError ? asStoreError(error, this.host) : error;
    }
  }
}

/** On a terminal, `ssh` may ask for a passphrase, and whether to trust an unknown host key. */
async function logInToStore(host: Host, project: string): Promise<SystemSsh> {
  return await SystemSsh.open(host, project, {}).catch((error: unknown) => {
    if (!hasCode(error, 'QRT-HOST-LOGIN', 'QRT-HOST-UNKNOWN') || !process.stdin.isTTY || !process.stderr.isTTY)
      throw error;
    return SystemSsh.open(host, project, { interactive: true, unknownKey: 'ask' });
  });
}

/** The errors of a login speak of the stack's hosts, and their codes would make a node count as unreachable. */
function asStoreError(cause: QuorateError, host: Host): QuorateError {
  const tryIt = `Try \`${commandFor(host, host.identity_file)}\`.`;
  if (cause.code !== 'QRT-HOST-UNKNOWN') return problem(cause.message, `${LOGIN_FIX} ${tryIt}`, { cause });
  const reason = `the host ${host.address} has a key that is not in known_hosts: ${reasonOf(cause.cause)}`;
  return problem(reason, `${HOST_KEY_FIX} ${tryIt}`, { cause });
}

function problem(reason: string, fix: string, options?: ErrorOptions): QuorateError {
  return new QuorateError('QRT-STORE', reason, fix, options);
}
