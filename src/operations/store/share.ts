import { existsSync, readdirSync } from 'node:fs';
import { join, posix } from 'node:path';
import * as z from 'zod';
import { readSpec } from '../../cluster/index.js';
import {
  environmentPaths,
  locationsOf,
  MOVED,
  openEnvironment,
  openStore,
  terraformLockHolder,
} from '../../environment/index.js';
import { shellWord } from '../../lib/index.js';
import { assertConditionalWrites, directoryAt, isOnServer, objectsAt, type StoreLocation } from '../../state/index.js';
import { configurationStacks } from '../../terraform/configuration-stacks.js';
import { readRecovery } from '../backup/recovery.js';
import { checkStateMove, moveState, type StateMove } from './move-state.js';
import { atWork, moveStore, type StoreMove, type StoreMoved } from './move-store.js';
import { separationProblem } from './separation.js';
import type { Stack } from './stack.js';

/** The order to move an environment's store and its Terraform state. */
interface Sharing extends StoreMove {
  /** Undefined: the state stays where it is. So does one in a remote backend. */
  readonly stateTo: StoreLocation | undefined;
  /** Undefined in a project without stacks. */
  readonly stack: Stack | undefined;
}

export interface Shared extends StoreMoved {
  /** Null when the state was not to be moved. */
  readonly state: StoreMoved | null;
  /** What colleagues are still missing. */
  readonly notes: readonly string[];
}

/**
 * Moves the store, then the Terraform state. Both destinations are checked before anything moves.
 *
 * @throws QuorateError `QRT-STORE-EXPOSED`, `QRT-KEYS-BESIDE-STATE`, and those of {@link moveStore} and {@link moveState}
 */
export async function shareEnvironment(sharing: Sharing): Promise<Shared> {
  const { projectDir, name, to, stack, progress } = sharing;
  const paths = environmentPaths(projectDir, name);
  const { stores, states } = locationsOf(projectDir);
  const here = openStore(stores[name], paths);
  const stateTo = stack === undefined || stack.state === 'remote' ? undefined : sharing.stateTo;
  const store = to ?? stores[name];
  const notes: string[] = [];
  // A move that has marked the old store is finished, whatever the stack says now.
  if (store !== undefined && !(await here.get(MOVED))) {
    progress(`checking ${openStore(store, paths).location}`);
    const at = { name, projectDir, store, state: stateTo ?? states[name] };
    const problem = await separationProblem(at, stack?.uses ?? { hosts: [], copies: undefined });
    if (problem) throw problem;
  }
  for (const [location, present] of [
    [to, stores[name]],
    [stateTo, states[name]],
  ]) {
    // A directory that is in use and missing is not created again: it would look like an empty store.
    if (!isOnServer(location) || (present && objectsAt(present) === objectsAt(location))) continue;
    const directory = directoryAt(location);
    const users = await directory.create().finally(() => directory.close());
    if (users === 'account' && location === to)
      notes.push(onlyOneAccount(location.ssh, posix.dirname(location.directory)));
  }
  const stateMove = stateTo && (await checkedStateMove(sharing, stateTo, (await readSpec(here)) !== undefined));
  const moved = await moveStore(sharing);
  sharing.signal.throwIfAborted();
  const state = stateMove ? await moveState(stateMove) : null;
  if (stateMove) await moveConfigurationStates(stateMove);
  return {
    ...moved,
    state,
    notes: [...notes, ...leftHere(sharing, state !== null), ...(await tooFewHolders(sharing).catch(() => []))],
  };
}

async function checkedStateMove(sharing: Sharing, to: StoreLocation, isDeployed: boolean): Promise<StateMove> {
  const { projectDir, name, stack, progress } = sharing;
  const paths = environmentPaths(projectDir, name);
  const file = typeof stack?.state === 'object' ? stack.state.file : undefined;
  const terraform = await terraformLockHolder(paths);
  if (terraform !== null) throw atWork(name, terraform);
  const move = { projectDir, name, to, file, isDeployed, progress };
  await assertConditionalWrites(openStore(to, paths));
  await checkStateMove(move);
  return move;
}

/** Each configuration stack gets a location, and so a lock, of its own below the environment's state. */
async function moveConfigurationStates(move: StateMove): Promise<void> {
  const { projectDir, to: parent } = move;
  for (const { name, stateWith } of configurationStacks(projectDir)) {
    if (stateWith !== move.name) continue;
    const to = isOnServer(parent)
      ? { ...parent, directory: posix.join(parent.directory, name) }
      : { ...parent, prefix: `${parent.prefix}${name}/` };
    const present = locationsOf(projectDir).states[name];
    if (present && objectsAt(present) === objectsAt(to)) continue;
    if (isOnServer(to)) {
      const directory = directoryAt(to);
      await directory.create().finally(() => directory.close());
    }
    const file = present ? undefined : join(environmentPaths(projectDir, move.name).home, `${name}.tfstate`);
    await moveState({ ...move, name, to, file, isDeployed: false });
  }
}

const oneHolder = z.object({ custody: z.object({ recipients: z.array(z.string()).length(1) }) });
const stackOfOneHolder = z.object({ resource: z.object({ quorate_cluster: z.object({ cluster: oneHolder }) }) });

/** Sharing the store gives nobody a key share. This is advice, which `status` repeats: it must not fail a finished move. */
async function tooFewHolders({ projectDir, name, stack }: Sharing): Promise<readonly string[]> {
  const environment = openEnvironment(projectDir, name);
  const spec = await readSpec(environment.store);
  const beforeDeploy = stackOfOneHolder.safeParse(stack?.configuration).success && {
    message: 'only one share holder',
    fix: 'Put at least three public keys into stacks/holders before the first deploy.',
  };
  const risk = spec
    ? (await readRecovery(environment, spec))?.risks.find(({ id }) => id === 'single-holder')
    : beforeDeploy;
  if (!risk) return [];
  return [
    `${name} has ${risk.message}. Colleagues can deploy, but without that holder nobody can get a root token, rekey, or restore without the store. ${risk.fix}`,
  ];
}

function onlyOneAccount(server: string, directory: string): string {
  const path = shellWord(directory);
  return `Only your account on ${server} can use the store. For colleagues with their own accounts, run there: chgrp -R GROUP ${path} && chmod -R g+rwX ${path} && find ${path} -type d -exec chmod g+s {} +`;
}

function leftHere({ projectDir, name, stack, stateTo }: Sharing, hasMoved: boolean): readonly string[] {
  const { home } = environmentPaths(projectDir, name);
  const others = (existsSync(home) ? readdirSync(home) : []).filter((file) =>
    /^(?!terraform\.|unsent-).+\.tfstate$/.test(file),
  );
  const notes = others.map(
    (file) =>
      `.quorate/${name}/${file}, the state of another stack, stays on this workstation. Give that stack a remote backend.`,
  );
  if (hasMoved || stack?.state === 'shared') return notes;
  if (typeof stack?.state === 'object') {
    return [
      ...notes,
      `The Terraform state of ${name} exists only on this workstation. To share it, use --ssh or --state-bucket.`,
    ];
  }
  return stateTo ? [...notes, "The Terraform state stays in its configuration's backend."] : notes;
}
