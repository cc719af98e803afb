import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { ClusterPlatform } from '../../cluster/index.js';
import { promptly } from '../../lib/index.js';
import { type Command, HEARTBEAT_MS, type Opened, opened, type Reply, reply } from '../../protocol/sandbox/commands.js';
import {
  type Endpoint,
  type IsolationReport,
  isolationReport,
  type NextProgram,
} from '../../protocol/sandbox/network.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import { type Enclosure, GRACE_MS, type Shared } from '../enclosure.js';

/** The slowest command stops an engine, or sends a piece over a slow line. */
const REPLY_MS = 4 * GRACE_MS;
const PIECE_BYTES = 4 << 20;

export type TrialAgent = Pick<Awaited<ReturnType<ClusterPlatform['agent']>>, 'startTrial' | 'stopTrial' | 'dialTrial'>;

/** The trial's unit on a machine, controlled through the machine's agent. It ends when this process does. */
export class TrialUnit implements Enclosure {
  #proof: IsolationReport = { interfaces: [], refused: 0 };
  readonly #waiting: ((result: unknown) => void)[] = [];
  readonly #failed = new AbortController();
  readonly #heartbeat: NodeJS.Timeout;
  #closing: Promise<void> | undefined;

  /** @param line to the unit's control socket */
  constructor(
    readonly machine: string,
    private readonly agent: TrialAgent,
    private readonly line: Duplex,
    private readonly signal: AbortSignal,
  ) {
    this.#heartbeat = setInterval(() => line.write('\n'), HEARTBEAT_MS);
    line.on('error', () => undefined);
    const lines = createInterface(line).on('line', (text) => this.#hear(text));
    const lost = () => this.#fail({ kind: 'other', failure: 'the connection to it was lost' });
    lines.on('error', lost).once('close', lost);
    line.once('close', lost);
  }

  get proof(): IsolationReport {
    return this.#proof;
  }

  /** Why the unit has ended by itself. That explains every error of its engine's clients. */
  get failure(): QuorateError | undefined {
    return this.#failed.signal.reason;
  }

  readonly dial = (): Promise<Duplex> => this.agent.dialTrial('engine');

  /** @throws QuorateError `QRT-TRIAL-MACHINE` when the unit is not isolated */
  async open(request: Omit<Extract<Command, { do: 'open' }>, 'do'>): Promise<Opened> {
    return opened.parse(await this.#ask({ do: 'open', ...request }));
  }

  async forbid(forbidden: readonly Endpoint[]): Promise<void> {
    await this.#run({ command: [], graceMs: 0, forbidden: [...forbidden] });
  }

  async stop(): Promise<void> {
    await this.#run({ command: [], graceMs: GRACE_MS, forbidden: [] });
  }

  async clearData(): Promise<void> {
    await this.#ask({ do: 'clear' });
  }

  async write(path: string, content: Buffer | string): Promise<void> {
    await this.#ask({ do: 'write', path, content: await packed(content), piece: false });
  }

  /** Copies a binary of the local host to a new file in the unit. */
  async send(file: string, path: string): Promise<void> {
    let sent: Promise<unknown> | undefined;
    for await (const piece of createReadStream(file, { highWaterMark: PIECE_BYTES })) {
      // The next piece is compressed while the last one is on its way.
      const [content] = await Promise.all([packed(piece), sent]);
      sent = this.#ask({ do: 'write', path, content, piece: true });
      sent.catch(() => undefined);
    }
    await sent;
  }

  async start(program: string, { variables }: Shared, args: readonly string[]): Promise<void> {
    await this.#run({ command: [program, ...args], graceMs: 0, forbidden: [] }, variables);
  }

  async output(): Promise<string> {
    return String(await this.#ask({ do: 'output' }));
  }

  /** Does not fail: hanging up ends the unit too, and the agent lets no node join before the copy is deleted. */
  close(): Promise<void> {
    this.#closing ??= (async () => {
      clearInterval(this.#heartbeat);
      // A stream of SSH closes only once everything was read.
      this.line.resume().destroy();
      if (!this.signal.aborted) await this.agent.stopTrial().catch(() => undefined);
    })();
    return this.#closing;
  }

  async #run(next: NextProgram, variables: Shared['variables'] = {}): Promise<void> {
    this.#proof = isolationReport.parse(await this.#ask({ do: 'run', ...next, variables }));
  }

  async #ask(command: Command): Promise<unknown> {
    const late = setTimeout(() => this.#fail({ kind: 'other', failure: 'it does not answer' }), REPLY_MS);
    const answered = () =>
      new Promise((resolve) => {
        this.#waiting.push(resolve);
        this.line.write(`${JSON.stringify(command)}\n`);
      });
    try {
      return await promptly(this.signal, () => promptly(this.#failed.signal, answered));
    } finally {
      clearTimeout(late);
    }
  }

  #hear(text: string): void {
    try {
      const heard = reply.parse(JSON.parse(text));
      if ('failure' in heard) this.#fail(heard);
      else this.#waiting.shift()?.(heard.result);
    } catch (error) {
      this.#fail({ kind: 'other', failure: `its reply is invalid: ${reasonOf(error)}` });
    }
  }

  #fail({ kind, failure }: Extract<Reply, { failure: string }>): void {
    if (this.#closing === undefined) this.#failed.abort(FAILURES[kind](this.machine, failure));
  }
}

const FAILURES = {
  isolation: (machine: string, why: string) =>
    new QuorateError(
      'QRT-TRIAL-MACHINE',
      `${machine} cannot isolate the copy: ${why}`,
      'A copy is never started without isolation, because it could revoke live credentials. systemd has to apply `PrivateNetwork=` and `RootDirectory=`: remove drop-ins that override them, and let a server that is a container create namespaces.',
    ),
  disk: noSpace,
  other: (machine: string, why: string) =>
    new QuorateError(
      'QRT-TRIAL-MACHINE',
      `the copy on ${machine} has ended early: ${why}`,
      'The cluster was not changed, and the machine deletes the copy. Check that it has enough memory, and run the command again.',
    ),
};

export function noSpace(machine: string, why: string): QuorateError {
  return new QuorateError(
    'QRT-DISK-FULL',
    `${machine} has no disk space for the copy: ${why}`,
    'The cluster was not changed. Free up space below /var/lib there, and run the command again.',
  );
}

async function packed(content: Buffer | string): Promise<string> {
  return (await promisify(gzip)(content, { level: 1 })).toString('base64');
}
