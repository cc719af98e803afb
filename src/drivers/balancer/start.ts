import { mkdir } from 'node:fs/promises';
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import {
  isBindable,
  minimalEnvironment,
  os,
  promptly,
  readLivePid,
  serialized,
  spawnDetached,
  terminate,
  waitUntil,
  writeFileAtomically,
} from '../../lib/index.js';
import { PORTS, QuorateError } from '../../schema/index.js';
import { logTail } from '../log-tail.js';
import { balancerAddress } from '../loopback.js';
import { BalancerClient } from './client.js';
import { findBalancer } from './find.js';
import { type BalancerOptions, balancerOptions } from './options.js';
import { type BalancerRecord, balancerDir, balancerFiles, balancerRecord, balancerSocket } from './record.js';
import { haltBalancer, removeBalancer } from './stop.js';

/** A balancer to be started. */
export interface BalancerSpec {
  /** The environment store's root, `.quorate` of a project. */
  readonly root: string;
  readonly environment: string;
  /** The bundled program, `balancer.mjs`, absolute. */
  readonly program: string;
  /**
   * Loopback address on which clients connect.
   * @default the one that it had, else {@link freeBalancerAddress}
   */
  readonly address?: string | undefined;
  /** @default those of {@link balancerOptions} */
  readonly options?: Partial<BalancerOptions> | undefined;
}

/** Linux lets everybody listen from this port on, unless `net.ipv4.ip_unprivileged_port_start` says otherwise. */
const FIRST_FREE_PORT = 1024;
const START_DEADLINE_MS = 60_000;

/**
 * Starts the balancer of an environment and waits until it answers. If it runs with the same address and options, it is
 * left alone; if it runs with others, it is restarted; if it has ended, it starts again with the targets it had.
 *
 * @throws QuorateError `QRT-ADDRESS-IN-USE`, or `QRT-BALANCER-START` with the end of its log. A first start that fails
 * leaves nothing behind.
 */
export function startBalancer(spec: BalancerSpec, signal?: AbortSignal): Promise<BalancerRecord> {
  const home = balancerDir(resolve(spec.root), spec.environment);
  return promptly(signal, () => serialized(home, () => start(spec, signal)));
}

async function start(spec: BalancerSpec, signal?: AbortSignal): Promise<BalancerRecord> {
  signal?.throwIfAborted();
  const found = await findBalancer(spec.root, spec.environment);
  const address = spec.address ?? found?.record.address ?? (await freeBalancerAddress(spec));
  const wanted = await recordOf({ ...spec, address });
  if (found?.state === 'running' && isAsWanted(found.record, wanted)) return found.record;
  if (found !== null) await haltBalancer(spec.root, spec.environment, signal);
  await refuseTakenAddress(wanted);
  await mkdir(wanted.home, { recursive: true, mode: 0o700 });
  await writeFileAtomically(balancerFiles(wanted.home).record, `${JSON.stringify(wanted, null, 2)}\n`);
  signal?.throwIfAborted();
  try {
    await run(wanted, spec.program, signal);
  } catch (error) {
    if (found === null && !signal?.aborted) await removeBalancer(spec.root, spec.environment);
    throw error;
  }
  return wanted;
}

/** The address of all environments of this name. If another project uses it, one that belongs to this project. */
export async function freeBalancerAddress({
  root,
  environment,
  options,
}: Omit<BalancerSpec, 'program'>): Promise<string> {
  const usual = balancerAddress(environment);
  const isFree = await isBindable(usual, [options?.port ?? PORTS.api]);
  return isFree ? usual : balancerAddress(`${environment} in ${resolve(root)}`);
}

async function recordOf({ root, environment, address, options }: BalancerSpec): Promise<BalancerRecord> {
  const home = balancerDir(resolve(root), environment);
  return balancerRecord.parse({
    environment,
    address,
    socket: await balancerSocket(root, environment),
    home,
    options: balancerOptions.parse(options ?? {}),
  });
}

/** The directory and the socket of a running balancer may differ: the environment may have been copied. */
function isAsWanted(running: BalancerRecord, wanted: BalancerRecord): boolean {
  return running.address === wanted.address && isDeepStrictEqual(running.options, wanted.options);
}

async function refuseTakenAddress({ address, environment, options: { port } }: BalancerRecord): Promise<void> {
  if (await isBindable(address, [port])) return;
  const isReserved = port < FIRST_FREE_PORT && process.getuid?.() !== 0;
  throw new QuorateError(
    'QRT-ADDRESS-IN-USE',
    `the load balancer of ${environment} cannot listen on ${address}:${port}: ${isReserved ? `ports below ${FIRST_FREE_PORT} need root on this host, or ` : ''}another program does, or this host does not have that address`,
    takenAddressFix(port),
  );
}

/** What to do when the address of a load balancer is in use. */
export function takenAddressFix(port: number): string {
  const other = os.hasLoopbackNetwork ? 'the platform another `balancerAddress`' : 'the cluster another `port`';
  return `\`${os.listenerCommand(port)}\` shows what uses it: perhaps another lab, which \`npx quorate down\` in its project removes. Or give ${other} in the stack.`;
}

async function run(record: BalancerRecord, program: string, signal?: AbortSignal): Promise<void> {
  const files = balancerFiles(record.home);
  await spawnDetached({
    command: process.execPath,
    // Relayed data is short-lived garbage: a small young generation halves the memory after a burst, at the same speed.
    args: [
      '--max-semi-space-size=1',
      program,
      record.home,
      ...(process.env['QUORATE_LAB_SPREAD'] === '1' ? ['spread'] : []),
    ],
    cwd: record.home,
    env: minimalEnvironment(),
    stdoutFile: files.log,
    stderrFile: files.log,
    pidFile: files.pid,
  });
  const client = new BalancerClient(record.socket);
  const started = await waitUntil(
    async () => {
      if ((await readLivePid(files.pid)) === null) return false;
      return client.status(signal).then(
        () => true,
        () => undefined,
      );
    },
    { deadlineMs: START_DEADLINE_MS, intervalMs: 20, signal },
  );
  if (started) return;
  await terminate(files.pid, { graceMs: 0, signal });
  throw new QuorateError(
    'QRT-BALANCER-START',
    `the load balancer of ${record.environment} did not start on ${record.address}:${record.options.port}. End of its log:\n${await logTail(files.log)}`,
    'Fix the error in the log, then deploy again.',
  );
}
