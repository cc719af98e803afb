import { readSpec } from '../../cluster/index.js';
import { environmentPaths, locationsOf, openStore } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { asClusterHost, isLocal, type LocalHost } from '../../operations/store/local-host.js';
import type { DataLocations } from '../../operations/store/stack.js';
import { QuorateError } from '../../schema/index.js';
import { git } from '../repository.js';

/**
 * Checks that the keys on the local host are neither with the cluster's data nor in Git. A cluster that exists only
 * gets a warning: its deploy may be an urgent repair.
 *
 * @throws QuorateError `QRT-STORE-EXPOSED` when a first deploy would create the store on one of the cluster's hosts
 */
export async function checkLocalKeys(
  { projectDir, name, uses }: { readonly projectDir: string; readonly name: string; readonly uses: DataLocations },
  local: LocalHost,
  note: CommandIO['note'],
): Promise<void> {
  // A `.gitignore` has no effect on files that were added before it.
  if (git(projectDir, ['ls-files', '--', `.quorate/${name}/working`])) {
    note(
      `Warning: Git tracks the keys in .quorate/${name}. Run \`git rm -r --cached .quorate\`. If they were pushed, rotate them as in "When somebody leaves" in the manual.`,
    );
  }
  const asHost = await asClusterHost(local, name, uses.hosts, projectDir);
  const sftp = uses.copies?.sftp;
  const hasCopies = sftp && (await isLocal(local, { address: sftp.host, hostKey: sftp.host_key }, projectDir));
  if (!asHost && !hasCopies) return;
  const evidence = asHost ?? 'receives the copies of its snapshots';
  if (locationsOf(projectDir).stores[name] !== undefined) {
    return note(
      `Warning: ${name} is deployed from a server that ${evidence}. Keep credentials for the store and share holders' private keys off its disk.`,
    );
  }
  const store = openStore(undefined, environmentPaths(projectDir, name));
  const problem = new QuorateError(
    'QRT-STORE-EXPOSED',
    `the store of ${name} is in ${store.location}, on a server that ${evidence}: whoever has its disk can read every secret`,
    `Move the project and your private key to a workstation, or the store to another server or a bucket: \`quorate store move ${name}\`.`,
  );
  if (asHost && (await readSpec(store)) === undefined) throw problem;
  note(`Warning: ${problem}`);
}
