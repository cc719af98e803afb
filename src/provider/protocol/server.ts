import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { Server, ServerCredentials, type ServerUnaryCall, type sendUnaryData, status } from '@grpc/grpc-js';
import { identityOf, isAlive } from '../../lib/index.js';
import { type HandOver, maskShapes, PROGRESS_FILE, reasonOf, SERVES_PROCESS } from '../../schema/index.js';
import { createServerIdentity } from './certificate.js';
import { serviceDefinition } from './descriptor.js';
import { InFlight } from './interruption.js';
import type { CallContext, ProviderCalls, ProviderService } from './messages.js';
import { Terminal } from './progress.js';

/** A state can be large, and Terraform no longer has gRPC's default limit of 4 MiB. */
const MAX_MESSAGE_BYTES = 256 * 1024 * 1024;

/** How long a shutdown waits for connections to close. */
const SHUTDOWN_MS = 1_000;

/**
 * How long an error is on the terminal before this process lets Terraform end. cdktf stops reading 200 ms after that,
 * so on a busy computer it could miss the error. Terraform waits 2 s for a provider.
 */
const REFUSAL_MS = 1_000;

/**
 * Serves a provider to the Terraform that started this process, until Terraform ends it or is gone. Started by the
 * command `quorate`, it prints its socket and serves until that ends, or the apply to which it was handed over. If
 * something else started the process, it prints what it is and exits with 1.
 *
 * @param onAccepted called when the command's review has accepted the plan
 */
export async function serveProvider(service: ProviderService, onAccepted = (): unknown => undefined): Promise<void> {
  try {
    const command = Number(process.env[SERVES_PROCESS]);
    delete process.env[SERVES_PROCESS];
    if (command > 0) process.stdin.once('data', onAccepted);
    await (command > 0 ? serveCommand(service, command) : serveTerraform(service, readHandshake(process.env)));
  } catch (error) {
    process.stderr.write(`${reasonOf(error)}\n`);
    process.exit(1);
  }
}

async function serveTerraform(service: ProviderService, { clientCertificatePem }: Handshake): Promise<void> {
  const parent = process.ppid;
  const { certificatePem, privateKeyPem, handshake } = await createServerIdentity();
  const own = { cert_chain: Buffer.from(certificatePem), private_key: Buffer.from(privateKeyPem) };
  const credentials = ServerCredentials.createSsl(Buffer.from(clientCertificatePem), [own], true);
  process.stdout.write(
    handshakeLine(await serve(service, credentials, async () => process.ppid === parent), handshake),
  );
}

/** Terraform speaks no TLS to a provider that runs already. The socket is in a directory that only this user can open. */
async function serveCommand(service: ProviderService, command: number): Promise<void> {
  let isNeeded = async () => process.ppid === command;
  createInterface({ input: process.stdin }).once('line', (line) => {
    const { terraform, variables } = JSON.parse(line) as HandOver;
    Object.assign(process.env, variables);
    const applying = identityOf(terraform);
    isNeeded = () => applying.then((identity) => identity !== null && isAlive(identity));
  });
  process.stdout.write(`${await serve(service, ServerCredentials.createInsecure(), () => isNeeded())}\n`);
}

/** Listens for as long as it is needed, and returns the socket. */
async function serve(
  service: ProviderService,
  credentials: ServerCredentials,
  isNeeded: () => Promise<boolean>,
): Promise<string> {
  const dir = mkdtempSync(path.join(process.env['PLUGIN_UNIX_SOCKET_DIR'] ?? tmpdir(), 'tfp-'));
  const inFlight = new InFlight();
  const terminal = new Terminal(() => process.env[PROGRESS_FILE]);
  const exit = () => {
    rmSync(dir, { recursive: true, force: true });
    process.exit(0);
  };
  followParent(isNeeded, inFlight, exit);

  const server = new Server({
    'grpc.max_receive_message_length': MAX_MESSAGE_BYTES,
    'grpc.max_send_message_length': MAX_MESSAGE_BYTES,
  });
  addServices(server, service, inFlight, terminal, (refusedAt) => {
    // The reply to the shutdown call has to be sent first.
    const end = () => void leave(inFlight, exit);
    const readable = refusedAt === null ? 0 : refusedAt + REFUSAL_MS - performance.now();
    setTimeout(() => server.tryShutdown(end), Math.max(0, readable));
    setTimeout(end, SHUTDOWN_MS);
  });
  const socket = path.join(dir, 'provider.sock');
  await new Promise<void>((resolve, reject) => {
    server.bindAsync(`unix:${socket}`, credentials, (error) => (error ? reject(error) : resolve()));
  });
  reportCrashes(inFlight, exit);
  return socket;
}

/**
 * Treats an uncaught error as an interrupt. If it ended the process, Terraform would only say that the plugin did not
 * respond, and the journal and the lock would stay open.
 */
function reportCrashes(inFlight: InFlight, exit: () => void): void {
  process.on('uncaughtException', (error: unknown) => {
    process.stderr.write(`${maskShapes((error instanceof Error && error.stack) || reasonOf(error))}\n`);
    inFlight.interrupt(
      `a bug in Quorate (${maskShapes(reasonOf(error))}). Run the command again, and please report it`,
    );
    // In case the error also keeps Terraform from getting an answer.
    setTimeout(exit, WIND_DOWN_MS);
  });
}

function addServices(
  server: Server,
  service: ProviderService,
  inFlight: InFlight,
  terminal: Terminal,
  shutdown: (refusedAt: number | null) => void,
): void {
  let refusedAt: number | null = null;
  // `quorate deploy` names a file, in which each line begins with `RESOURCE` or `RESOURCE:PHASE`.
  const isRead = () => process.env[PROGRESS_FILE] !== undefined;
  const context: CallContext = {
    run: (work) => inFlight.run(work),
    progress: (line, resource) => terminal.progress(isRead() ? `${resource} ${line}` : line),
    refuse: (reason) => {
      // It reads Terraform's output to the end: the error is in there.
      if (isRead()) return;
      if (terminal.progress(reason)) refusedAt = performance.now();
    },
  };
  const calls = Object.entries(service).map(([name, handle]) => [name, unary(handle as Handle, context)]);
  server.addService(serviceDefinition('tfplugin6.Provider'), {
    ...Object.fromEntries(calls),
    StopProvider: (_: unknown, reply: sendUnaryData<object>) => {
      inFlight.interrupt('Terraform was asked to stop');
      reply(null, { Error: '' });
    },
  });
  server.addService(serviceDefinition('plugin.GRPCController'), {
    Shutdown: (_: unknown, reply: sendUnaryData<object>) => {
      reply(null, {});
      shutdown(refusedAt);
    },
  });
}

type AnyCall = ProviderCalls[keyof ProviderCalls];
type Handle = (request: AnyCall['request'], context: CallContext) => Promise<AnyCall['response']>;

function unary(handle: Handle, context: CallContext) {
  return (
    call: ServerUnaryCall<AnyCall['request'], AnyCall['response']>,
    reply: sendUnaryData<AnyCall['response']>,
  ) => {
    handle(call.request, context).then(
      (response) => reply(null, response),
      (error: unknown) => reply({ code: status.INTERNAL, details: String(error) }),
    );
  };
}

const ORPHAN_POLL_MS = 200;
/** How long interrupted work may take to close its journal before this process exits. */
const WIND_DOWN_MS = 20_000;

/**
 * Ends this process together with Terraform: interrupts end the work at once, and so does the end of Terraform.
 *
 * SIGHUP and broken pipes do not end it: they arrive when Terraform dies, and the work still has to write its journal.
 */
function followParent(isNeeded: () => Promise<boolean>, inFlight: InFlight, exit: () => void): void {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      inFlight.interrupt(signal);
      if (signal === 'SIGTERM') void leave(inFlight, exit);
    });
  }
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);

  const watch = setInterval(async () => {
    if (await isNeeded()) return;
    clearInterval(watch);
    inFlight.interrupt('Terraform is gone');
    void leave(inFlight, exit);
  }, ORPHAN_POLL_MS);
}

/** Lets interrupted work finish, then exits. */
async function leave(inFlight: InFlight, exit: () => void): Promise<void> {
  await inFlight.finished(WIND_DOWN_MS);
  exit();
}

const COOKIE = 'd602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2';
const PROTOCOL = '6';

/** What Terraform passes to a provider in its environment. */
interface Handshake {
  readonly clientCertificatePem: string;
}

/**
 * Reads the environment that Terraform starts plugins with.
 *
 * @throws Error saying what this program is when a person started it, or what is missing.
 */
export function readHandshake(environment: Readonly<Record<string, string | undefined>>): Handshake {
  if (environment['TF_PLUGIN_MAGIC_COOKIE'] !== COOKIE) {
    throw new Error(
      'This is a Terraform provider: Terraform starts it, it does nothing by itself. Run `npx quorate deploy ENV` instead.',
    );
  }
  const versions = environment['PLUGIN_PROTOCOL_VERSIONS'] ?? '';
  if (!versions.split(',').includes(PROTOCOL)) {
    throw new Error(
      `This provider speaks plugin protocol ${PROTOCOL}; expected it among the versions offered, received "${versions}". ` +
        'Use Terraform 1.0 or later, or OpenTofu.',
    );
  }
  const clientCertificatePem = environment['PLUGIN_CLIENT_CERT'];
  if (!clientCertificatePem) {
    throw new Error('Terraform sent no client certificate (PLUGIN_CLIENT_CERT); this provider speaks mutual TLS only.');
  }
  return { clientCertificatePem };
}

/** The one line that Terraform reads from stdout. */
export function handshakeLine(socket: string, certificate: string): string {
  return `1|${PROTOCOL}|unix|${socket}|grpc|${certificate}\n`;
}
