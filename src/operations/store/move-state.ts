import { existsSync } from 'node:fs';
import { readFile, rename, rm } from 'node:fs/promises';
import * as z from 'zod';
import {
  assertOwnLocation,
  environmentPaths,
  locationsOf,
  openSharedState,
  writeStateLocation,
} from '../../environment/index.js';
import { tryParseJson } from '../../lib/index.js';
import { QuorateError } from '../../schema/index.js';
import { assertStateSize, objectsAt, type SharedState, type StoreLocation } from '../../state/index.js';
import type { StoreMoved } from './move-store.js';

const PURPOSE = 'store-move';
const header = z.object({ lineage: z.string(), serial: z.number() });

/** The order to move a Terraform state. */
export interface StateMove {
  readonly projectDir: string;
  readonly name: string;
  readonly to: StoreLocation;
  /** The file of the stack's local backend; undefined when the state is shared already. */
  readonly file: string | undefined;
  /** Whether a cluster was deployed, so that there has to be a state. */
  readonly isDeployed: boolean;
  readonly progress: (line: string) => void;
}

/** Checks that {@link moveState} would accept this move, and changes nothing. Throws its errors. */
export async function checkStateMove(move: StateMove): Promise<void> {
  const { source, target, isThere } = endsOf(move);
  if (!isThere) await stateToWrite(move, source, target);
}

/**
 * Moves a Terraform state, and records its location in `cdktf.json`. It can be killed at any time and run again: the
 * state is copied and read back, the old location is marked, `cdktf.json` is changed, and only then the old state goes.
 * A local one is kept as `FILE.moved`.
 *
 * @throws QuorateError `QRT-STORE-TAKEN` when another state is there, `QRT-STATE-OUTDATED` when this checkout does not
 * have the state of a deployed cluster, `QRT-LOCKED` while Terraform runs
 */
export async function moveState(move: StateMove): Promise<StoreMoved> {
  const { projectDir, name, to, file, progress } = move;
  const { source, target, isThere } = endsOf(move);
  const from = source?.location ?? file ?? target.location;
  if (isThere) return { from, to: target.location, changed: false };
  try {
    await source?.lock(PURPOSE);
    await target.lock(PURPOSE);
    const state = await stateToWrite(move, source, target);
    if (state) {
      progress(`copying the Terraform state from ${from} to ${target.location}`);
      await target.replace(state);
    }
    await target.markMoved(false);
    await source?.markMoved(true);
    await writeStateLocation(projectDir, name, to);
    await source?.remove();
  } finally {
    await Promise.all([source?.unlock(), target.unlock()]);
  }
  if (file !== undefined && existsSync(file)) {
    await rename(file, `${file}.moved`);
    await rm(`${file}.backup`, { force: true });
  }
  return { from, to: target.location, changed: true };
}

function endsOf({ projectDir, name, to, progress }: StateMove) {
  const paths = environmentPaths(projectDir, name);
  const { states } = locationsOf(projectDir);
  assertOwnLocation({ ...states, [name]: to }, name, 'state');
  const here = states[name];
  return {
    source: here && openSharedState(here, paths, progress),
    target: openSharedState(to, paths, progress),
    isThere: here !== undefined && objectsAt(here) === objectsAt(to),
  };
}

/** Undefined when the target has this state or a later version of it, or when there is none yet. */
async function stateToWrite(
  { name, file, isDeployed }: StateMove,
  source: SharedState | undefined,
  target: SharedState,
) {
  const read = source ? await source.readForMove() : file && existsSync(file) ? await readFile(file) : undefined;
  const ours = read?.length ? Buffer.from(read) : undefined;
  const theirs = await target.readForMove();
  if (ours === undefined) {
    if (isDeployed && theirs === undefined) throw noState(name, source?.location ?? file);
    if (!isDeployed && theirs !== undefined) throw taken(name, target);
    return undefined;
  }
  assertStateSize(ours.length);
  const own = headerOf(ours);
  if (own === undefined) throw noState(name, source?.location ?? file);
  if (theirs === undefined) return ours;
  const other = headerOf(theirs);
  if (other?.lineage !== own.lineage || (other.serial === own.serial && !ours.equals(theirs)))
    throw taken(name, target);
  return own.serial > other.serial ? ours : undefined;
}

function headerOf(state: Uint8Array) {
  return header.safeParse(tryParseJson(Buffer.from(state).toString())).data;
}

function noState(name: string, where: string | undefined): QuorateError {
  return new QuorateError(
    'QRT-STATE-OUTDATED',
    `expected the Terraform state of ${name} in ${where}, and it is missing or damaged`,
    'The state was not moved. Run the command in the checkout that deployed last.',
  );
}

function taken(name: string, { location }: SharedState): QuorateError {
  return new QuorateError(
    'QRT-STORE-TAKEN',
    `${location} has another Terraform state than that of ${name} in this checkout`,
    'The state was not moved. Specify another location; if another checkout has moved this environment there, pull its cdktf.json.',
  );
}
