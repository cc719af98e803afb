import { rm } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { joiningProblem, OpStateStore, problemError, readSpec } from '../../cluster/index.js';
import { stopBalancer } from '../../drivers/index.js';
import {
  assertOwnStore,
  type Environment,
  forgetRefusal,
  sharedStateOf,
  terraformLockHolder,
} from '../../environment/index.js';
import { identityOf, terminateProcess } from '../../lib/index.js';
import { drillSockets } from '../../sandbox/index.js';
import { onCode, QuorateError } from '../../schema/index.js';
import { DiskStore } from '../../state/index.js';
import { assertCreatedHere, assertNoCloud } from './remote-machines.js';

const TERRAFORM_GRACE_MS = 60_000;
const ATTEMPTS = 3;
const RETRY_MS = 500;

/**
 * Removes an environment of the local platform without Terraform: its processes, by their pid files and including those
 * of killed creates, its directory with its state, and its store if that is elsewhere. Can be repeated.
 *
 * @throws QuorateError `QRT-FOREIGN-STORE` for the records of another environment, `QRT-ELSEWHERE` while its machines
 * run in a cloud. Without `force` also when another project made
 * them, `QRT-PROTECTED` when the cluster is protected against deletion, `QRT-JOINING` while its machines vote in a
 * cluster that Quorate did not create. `QRT-LOCKED` when another process keeps writing to its directory.
 */
export async function takeDown(
  environment: Environment,
  force: boolean,
  progress?: (line: string) => void,
): Promise<void> {
  const { name, store } = environment;
  await assertOwnStore(environment);
  await assertNoCloud(environment);
  if (!force) {
    // An unreadable document must not count as one that does not protect.
    const spec = await readSpec(store);
    if (spec?.deletion_protection) throw isProtected(name);
    if (spec) await assertCreatedHere(environment, spec);
    const { joining } = await new OpStateStore(store).read();
    if (joining !== null) throw problemError(joiningProblem(joining, name));
  }
  if (force) await stopTerraform(environment, progress);
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const isRemoved = await remove(environment).then(() => true, onCode(false, 'ENOTEMPTY'));
    if (isRemoved) return;
    await delay(RETRY_MS);
  }
  throw new QuorateError(
    'QRT-LOCKED',
    `${name} is only partly removed: another process keeps writing to ${environment.paths.home}`,
    `Stop the command that is working on ${name}, then run \`quorate down ${name} --force\` again.`,
  );
}

/** A deploy that continued would create machines and files again. */
async function stopTerraform({ name, paths }: Environment, progress?: (line: string) => void): Promise<void> {
  const pid = await terraformLockHolder(paths);
  const terraform = pid === null ? null : await identityOf(pid);
  if (terraform === null) return;
  progress?.(`stopping the Terraform that is working on ${name} (process ${pid}) …`);
  await terminateProcess(terraform, { graceMs: TERRAFORM_GRACE_MS });
}

async function remove(environment: Environment): Promise<void> {
  const { driver, name, paths, store } = environment;
  await stopBalancer(paths.root, name);
  await driver.sweep(name);
  await sharedStateOf(name, paths)?.remove();
  // A store on disk is deleted with the directory below.
  if (!(store instanceof DiskStore)) await store.erase('');
  for (const dir of [await drillSockets(environment), paths.home]) await rm(dir, { recursive: true, force: true });
  forgetRefusal(paths);
}

function isProtected(name: string): QuorateError {
  return new QuorateError(
    'QRT-PROTECTED',
    `the cluster of ${name} is protected against deletion`,
    'Set deletionProtection: false in the stack and deploy that first; `--force` is for an environment whose data nobody needs.',
  );
}
