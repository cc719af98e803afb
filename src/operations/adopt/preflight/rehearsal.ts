// Tries on a snapshot what each new node will have to do: open the data with the stack's binary, plugins and seal.
import { createReadStream, createWriteStream } from 'node:fs';
import { copyFile, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { findKey } from '../../../custody/index.js';
import type { HostShell } from '../../../drivers/index.js';
import { type EngineClient, releaseName } from '../../../engine/index.js';
import { assetsDir } from '../../../image/index.js';
import {
  Isolation,
  NotServing,
  SERVING_MS,
  sealEndpoints,
  settingsOf,
  temporaryPaths,
} from '../../../sandbox/index.js';
import { commandOf, hasCode, type ImagePlugin, QuorateError, reasonOf } from '../../../schema/index.js';
import { opensKeyring, readArchive } from '../../../snapshots/index.js';
import { acquireBinaries } from '../../deploy/bake-image.js';
import { ForeignCopy } from '../../rehearse/foreign-copy.js';
import { inspectSnapshot } from '../../rehearse/snapshot.js';
import type { Obstacle } from '../compatibility.js';
import { connectFrom } from '../installation/client.js';
import { assertMaySkip, copyObstacles } from './skipping.js';
import type { PlannedStack } from './stack.js';

export interface RehearsalRequest {
  readonly project: string;
  readonly stack: PlannedStack;
  /** With a root token. */
  readonly leader: EngineClient;
  /** The copy reaches the seal's key service from this server, as a node will. */
  readonly shell: HostShell;
  /** None with an auto-seal. */
  readonly shares: readonly string[];
  /** Of the seal. */
  readonly secret: string | undefined;
  readonly env: NodeJS.ProcessEnv;
  progress(line: string): void;
  readonly signal: AbortSignal;
}

/**
 * Verifies the shares, which works on any workstation, and opens a copy in the sandbox where that is possible. For a
 * release that is not tested, it has to be.
 *
 * @returns lines for the plan
 * @throws QuorateError `QRT-WRONG-SHARE`, `QRT-ADOPT`, or an error of the download of a binary
 */
export async function rehearseTakeover(request: RehearsalRequest): Promise<string[]> {
  const { stack, leader, shares, progress, signal } = request;
  const foreseen = copyObstacles(stack, request.secret);
  assertMaySkip(stack.engine, foreseen);
  const dir = await mkdtemp(join(tmpdir(), 'quorate-takeover-'));
  try {
    const file = join(dir, 'taken.snap');
    progress('taking a snapshot');
    await pipeline(
      await leader.raft.snapshot({ signal, deadlineMs: SERVING_MS }),
      createWriteStream(file, { mode: 0o600 }),
    );
    if (stack.seal.type === 'shamir') await assertShares(file, shares);
    const context = { projectDir: request.project, assets: assetsDir(), progress, signal };
    const { path, plugins = [] } = await acquireBinaries(stack.image, stack.image.architecture, context);
    const skipped =
      foreseen[0] ?? (await openCopy(request, file, path, await gathered(plugins, dir)).catch(skipOrRefuse));
    if (skipped) assertMaySkip(stack.engine, [skipped]);
    return [
      ...(stack.seal.type === 'shamir' ? ['The shares decrypt a current snapshot.'] : []),
      skipped
        ? `Not rehearsed on a copy: ${skipped[0]}. Each node is still verified before it votes.`
        : `Rehearsed: an isolated copy of the data is served by the stack's ${releaseName(stack.engine)}, seal and plugins.`,
    ];
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
}

async function assertShares(file: string, shares: readonly string[]): Promise<void> {
  const { keys } = await readArchive(createReadStream(file));
  const hex = shares.map((share) =>
    /^[\da-f]{64,}$/i.test(share) ? share : Buffer.from(share, 'base64').toString('hex'),
  );
  const { key, others } = await findKey(hex, (candidate) => opensKeyring(keys, candidate));
  if (key && others.length === 0) return;
  throw new QuorateError(
    'QRT-WRONG-SHARE',
    'the shares do not unseal this cluster: one is wrong, was given twice, or is from before a rekey',
    'Run the command again with its current unseal keys. Nothing was changed. Restart no server until you have them.',
  );
}

/** In one directory, under the names that the catalog has. */
async function gathered(plugins: readonly ImagePlugin[], dir: string): Promise<ImagePlugin[]> {
  await mkdir(join(dir, 'plugins'));
  const copy = async (plugin: ImagePlugin) => {
    const file = join(dir, 'plugins', commandOf(plugin));
    await copyFile(plugin.file, file);
    return { ...plugin, file };
  };
  return await Promise.all(plugins.map(copy));
}

async function openCopy(request: RehearsalRequest, file: string, path: string, plugins: readonly ImagePlugin[]) {
  const { stack, shell, secret, shares, signal } = request;
  const { seal } = stack;
  const keys = seal.type === 'static' ? [{ id: seal.key_id, key: secret ?? '' }] : [];
  const endpoints = sealEndpoints(seal).map(({ address, port }) => {
    const server = createServer((inside) => {
      inside.on('error', () => undefined);
      connectFrom(shell, address, port)
        .then((outside) => pipeline(inside, outside, inside))
        .catch(() => inside.destroy());
    });
    return { address, port, server };
  });
  const settings = {
    ...settingsOf(seal, { secrets: { token: undefined, keys, credentials: secret } }, plugins),
    endpoints,
  };
  const isolation = await Isolation.open(await temporaryPaths(), endpoints, settings);
  let copy: ForeignCopy | undefined;
  try {
    // The token may be bound to addresses, and becoming the leader needs none.
    const opening = { ...request, settings, token: undefined, shares: async () => shares, programs: [] };
    copy = await ForeignCopy.in(isolation, await inspectSnapshot(file, signal), opening);
    await copy.open({ release: stack.engine, path });
    return undefined;
  } finally {
    await copy?.close();
    await isolation.close();
  }
}

/** What this workstation lacks says nothing about the servers. */
function skipOrRefuse(error: unknown): Obstacle {
  if (hasCode(error, 'QRT-FENCE', 'QRT-DISK-FULL')) return [reasonOf(error), error.fix];
  if (!(error instanceof QuorateError && error.cause instanceof NotServing)) throw error;
  throw new QuorateError(
    'QRT-ADOPT',
    `a copy of the data does not open with the stack's binary and seal:\n${error.cause.reason}`,
    "Check the seal's key, `caCert` and credentials. If the servers run a custom build, specify it with Engine.file. Nothing was changed.",
    { cause: error },
  );
}
