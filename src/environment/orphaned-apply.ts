// Terraform finishes its apply and saves the state even if the command that started it is killed.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import * as z from 'zod';
import { identityOf, isAlive, processIdentity, waitUntil } from '../lib/index.js';
import { QuorateError } from '../schema/index.js';
import type { EnvironmentPaths } from './paths.js';

type Paths = Pick<EnvironmentPaths, 'home'>;

const WAIT_MINUTES = 10;
const record = z.object({ terraform: processIdentity, command: processIdentity });

/** Next to the environment's directory, which a first deploy does not have yet and a destroy removes. */
const fileOf = ({ home }: Paths) => `${home}.apply.json`;

/** Records that this process has started `terraform apply`. @returns a function that deletes the record */
export function recordApply(paths: Paths, pid: number): () => void {
  const file = fileOf(paths);
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  let isOver = false;
  Promise.all([identityOf(pid), identityOf()])
    .then(([terraform, command]) => {
      if (!isOver) writeFileSync(file, JSON.stringify({ terraform, command }), { mode: 0o600 });
    })
    // Without the record, Terraform's own lock still keeps the next deploy out.
    .catch(() => undefined);
  return () => {
    isOver = true;
    rmSync(file, { force: true });
  };
}

/** Names a Terraform on this host that still applies a plan although its command has ended; null for none. */
export async function orphanedApply(paths: Paths, environment: string): Promise<QuorateError | null> {
  let recorded: z.infer<typeof record>;
  try {
    recorded = record.parse(JSON.parse(readFileSync(fileOf(paths), 'utf8')));
  } catch {
    return null;
  }
  if ((await isAlive(recorded.command)) || !(await isAlive(recorded.terraform))) return null;
  const { pid } = recorded.terraform;
  return new QuorateError(
    'QRT-LOCKED',
    `a deploy of ${environment} was killed, and its Terraform (process ${pid}) is still applying the plan`,
    `Wait until it has finished: \`npx quorate watch ${environment}\` shows its steps. \`kill ${pid}\` stops it safely.`,
  );
}

/**
 * Waits up to ten minutes for such a Terraform.
 *
 * @throws QuorateError `QRT-LOCKED` when it still runs then
 */
export async function awaitOrphanedApply(
  paths: Paths,
  environment: string,
  note?: (line: string) => void,
): Promise<void> {
  const found = await orphanedApply(paths, environment);
  if (found === null) return;
  const hasEnded = async () => (await orphanedApply(paths, environment)) === null || undefined;
  for (let minutes = WAIT_MINUTES; minutes > 0; minutes -= 1) {
    note?.(`${found.message}; waiting up to ${minutes} min for it`);
    if (await waitUntil(hasEnded, { deadlineMs: 60_000, intervalMs: 500 })) return;
  }
  throw found;
}
