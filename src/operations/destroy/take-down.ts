import { rm } from 'node:fs/promises';
import { FactsStore, joiningProblem, problemError, readSpec } from '../../cluster/index.js';
import { stopBalancer } from '../../drivers/index.js';
import { assertOwnStore, type Environment, forgetRefusal, sharedStateOf } from '../../environment/index.js';
import { drillSockets } from '../../sandbox/index.js';
import { QuorateError } from '../../schema/index.js';
import { DiskStore } from '../../state/index.js';
import { assertCreatedHere, assertNoCloud } from './remote-machines.js';

/**
 * Removes an environment of the local platform without Terraform: its processes, by their pid files and including those
 * of killed creates, its directory with its state, and its store if that is elsewhere. Can be repeated.
 *
 * @throws QuorateError `QRT-FOREIGN-STORE` for the records of another environment, `QRT-ELSEWHERE` while its machines
 * run in a cloud. Without `force` also when another project made
 * them, `QRT-PROTECTED` when the cluster is protected against deletion, `QRT-JOINING` while its machines vote in a
 * cluster that Quorate did not create.
 */
export async function takeDown(environment: Environment, force: boolean): Promise<void> {
  const { driver, name, paths, store } = environment;
  await assertOwnStore(environment);
  await assertNoCloud(environment);
  if (!force) {
    // An unreadable document must not count as one that does not protect.
    const spec = await readSpec(store);
    if (spec?.deletion_protection) throw isProtected(name);
    if (spec) await assertCreatedHere(environment, spec);
    const { joining } = await new FactsStore(store).read();
    if (joining !== null) throw problemError(joiningProblem(joining, name));
  }
  await stopBalancer(paths.root, name);
  await driver.sweep(name);
  await sharedStateOf(name, paths)?.remove();
  // A store on disk is deleted with the directory below.
  if (!(store instanceof DiskStore)) await store.erase('');
  for (const folder of [await drillSockets(environment), paths.home])
    await rm(folder, { recursive: true, force: true });
  forgetRefusal(paths);
}

function isProtected(name: string): QuorateError {
  return new QuorateError(
    'QRT-PROTECTED',
    `the cluster of ${name} is protected against deletion`,
    'Set deletionProtection: false in the stack and deploy that first; `--force` is for an environment whose data nobody needs.',
  );
}
