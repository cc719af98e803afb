// Gives the shared state to a cdktf that is running already, and so cannot get variables (decision 045).
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { identitiesOf, isAlive, os, type ProcessIdentity, writeFileAtomically } from '../../lib/index.js';
import { BACKEND_OVERRIDE } from '../../schema/index.js';

const POLL_MS = 500;

/**
 * Configures the backend in a stack's directory, until this process and its children have ended.
 *
 * @param variables `TF_HTTP_*`, which are named after the backend's arguments
 * @param stop sends the children SIGTERM
 */
export async function configureWhileRunning(
  pid: number,
  dir: string,
  variables: Readonly<Record<string, string>>,
  stop: AbortSignal,
): Promise<void> {
  const entries = Object.entries(variables).map(([name, value]) => [name.replace('TF_HTTP_', '').toLowerCase(), value]);
  const text = JSON.stringify({ terraform: { backend: { http: Object.fromEntries(entries) } } });
  const file = join(dir, BACKEND_OVERRIDE);
  // With the record of another address, `terraform init` would ask to migrate the state.
  const forgetBackend = () => rm(join(dir, '.terraform', 'terraform.tfstate'), { force: true });
  const [parent] = await identitiesOf([pid]);
  await forgetBackend();
  await writeFileAtomically(file, text, { mode: 0o600 });
  if (parent) await untilEnded(parent, stop);
  // A later synthesis has its own server.
  if ((await readFile(file, 'utf8').catch(() => '')) !== text) return;
  await forgetBackend();
  await rm(file, { force: true });
}

/** A Terraform that outlives cdktf still has to save its state. */
async function untilEnded(parent: ProcessIdentity, stop: AbortSignal): Promise<void> {
  let children: readonly ProcessIdentity[] = [];
  let isStopping = false;
  for (; ; await delay(POLL_MS)) {
    const present = await identitiesOf(await os.childrenOf(parent.pid));
    const runs = await isAlive(parent);
    const alive = await Promise.all(children.map(isAlive));
    // Where cdktf is process 1 of a container, it has become the parent of this process.
    children = runs ? present.filter(({ pid }) => pid !== process.pid) : children.filter((_, at) => alive[at]);
    if (!runs && children.length === 0) return;
    if (!stop.aborted || isStopping) continue;
    isStopping = true;
    await Promise.allSettled(children.map(async ({ pid }) => process.kill(pid, 'SIGTERM')));
  }
}
