// The program of a trial's unit (templates/machine/quorate-trial.service.hbs). systemd stops the engine and deletes the
// copy when it exits.
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, statfsSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { gunzipSync } from 'node:zlib';
import { AUDIT_DEVICE } from '../../engine/audit-device.js';
import { transitServer } from '../../engine/transit-server.js';
import { assertOnlyLoopback, IsolatedRunner, LogReader, relay } from '../../lib/isolated-runner.js';
import { imageManifest, ownArchitecture, reasonOf, USUAL_ARCHITECTURE } from '../../protocol/index.js';
import {
  type Command,
  command,
  type Opened,
  RESERVE_BYTES,
  type Reply,
  SILENCE_MS,
  TRANSIT,
} from '../../protocol/sandbox/commands.js';
import { DATA, ENGINE } from '../../protocol/sandbox/network.js';
import { openKeyServices } from './key-proxy.js';

const [HOME, LOG, TEMPORARY] = ['/copy', '/copy/engine.log', '/copy/tmp'];
const [SOCKETS, IMAGES] = ['/sockets', '/images'];
/** The unit's root directory has neither. An engine that sees the host's files also reaches its Unix sockets. */
const OF_THE_HOST = ['/etc/passwd', '/dev/log'];
const DISK_MS = 250;

type Kind = Extract<Reply, { failure: string }>['kind'];

/** One deploy's commands. */
class Session {
  readonly #runner = new IsolatedRunner({ home: HOME, log: LOG }, (error) => this.#fail('other', error));
  readonly #log = new LogReader(LOG);
  /** Undefined until the isolation is verified. */
  #variables: Record<string, string> | undefined;

  constructor(
    private readonly image: string,
    private readonly line: Socket,
  ) {}

  async serve(): Promise<void> {
    for await (const text of createInterface(this.line)) {
      if (text !== '') this.line.write(`${JSON.stringify({ result: (await this.#answer(text)) ?? null })}\n`);
    }
  }

  async #answer(text: string): Promise<unknown> {
    let asked: Command;
    try {
      asked = command.parse(JSON.parse(text));
    } catch {
      // The parsers' messages quote the command, which may be secret.
      return await this.#fail('other', 'a command was not understood');
    }
    return await this.#do(asked).catch((error: unknown) => this.#fail('other', error));
  }

  async #do(asked: Command): Promise<unknown> {
    if (asked.do === 'open') return await this.#open(asked);
    if (this.#variables === undefined) throw new Error('the isolation is not verified yet');
    switch (asked.do) {
      case 'run':
        if (asked.command.length > 0) await this.#log.skip();
        return await this.#runner
          .take(asked, { ...asked.variables, ...this.#variables })
          .catch((error: unknown) => this.#fail('isolation', error));
      case 'write': {
        const options = asked.piece ? { mode: 0o700, flag: 'a' } : { mode: 0o600 };
        await mkdir(dirname(asked.path), { recursive: true });
        return await writeFile(asked.path, gunzipSync(Buffer.from(asked.content, 'base64')), options);
      }
      case 'clear':
        await rm(DATA, { recursive: true, force: true });
        return await mkdir(DATA);
      case 'output':
        return await this.#log.read();
    }
  }

  async #open({ openings, transit }: Extract<Command, { do: 'open' }>): Promise<Opened> {
    try {
      assertOnlyLoopback();
      const seen = OF_THE_HOST.filter((path) => existsSync(path));
      if (seen.length > 0) throw new Error(`the sandbox sees files of its host: ${seen.join(', ')}`);
    } catch (error) {
      await this.#fail('isolation', error);
    }
    // The engine would create its audit log's directory with the file's mode, and could not enter it.
    for (const dir of [TEMPORARY, join(HOME, dirname(AUDIT_DEVICE.file))]) await mkdir(dir);
    await writeFile(LOG, '');
    if (transit)
      await once(transitServer(transit.token, () => transit.keys).listen(TRANSIT.port, TRANSIT.address), 'listening');
    const proxy = await openKeyServices(openings.map((one) => ({ ...one, socket: join(SOCKETS, one.socket) })));
    this.#variables = { ...proxy, TMPDIR: TEMPORARY };
    setInterval(() => {
      if (freeBytes() < RESERVE_BYTES) void this.#fail('disk', `less than ${RESERVE_BYTES / 1e6} MB are free`);
    }, DISK_MS);
    return {
      architecture: ownArchitecture() ?? USUAL_ARCHITECTURE,
      freeBytes: freeBytes(),
      own: engineIn(this.image),
      neighbours: readdirSync(IMAGES).map((name) => engineIn(join(IMAGES, name))),
    };
  }

  /** Reports the failure, and exits. */
  async #fail(kind: Kind, error: unknown): Promise<never> {
    const last: Reply = { failure: reasonOf(error), kind };
    await new Promise((written) => this.line.write(`${JSON.stringify(last)}\n`, written));
    process.exit(0);
  }
}

function engineIn(image: string): Opened['own'] {
  const { engine, plugins = [] } = imageManifest.parse(JSON.parse(readFileSync(join(image, 'manifest.json'), 'utf8')));
  return {
    release: { name: engine.name, version: engine.version },
    path: join(image, engine.file),
    plugins: plugins.map((plugin) => ({ ...plugin, file: join(image, plugin.file) })),
  };
}

function freeBytes(): number {
  const { bavail, bsize } = statfsSync(HOME);
  return bavail * bsize;
}

/** Exits when the agent or the deploy hangs up, and when the deploy is silent: its computer may be asleep or offline. */
async function main(image: string): Promise<void> {
  const end = () => process.exit(0);
  const silence = setTimeout(end, SILENCE_MS);
  const control = createServer((line) => {
    line.on('data', () => silence.refresh());
    for (const event of ['end', 'error']) line.on(event, end);
    void new Session(image, line).serve();
  });
  // The agent is another user. The directory above the sockets keeps everybody else out.
  const umask = process.umask(0);
  await relay({ path: join(SOCKETS, 'engine') }, () => connect(ENGINE.port, ENGINE.address));
  await once(control.listen(join(SOCKETS, 'control')), 'listening');
  process.umask(umask);
}

void main(process.argv[2] ?? '');
