import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { acquireOpenTofu } from '../../../../src/engine/index.js';
import type { Server } from './servers.js';
import type { Team } from './team.js';

export const SERVICE = 'quorate-service-prod';
export const COPIES = '/srv/quorate-backup/prod/snapshots';
/** Has `store` and `state`. */
export const SHARED = '/srv/quorate-store/prod';

/** The first of the three commands, by default with the jump host as the operations host. */
export async function initWithSetUp(
  team: Team,
  backup: Server,
  webhook: string,
  more: readonly string[] = [],
  operations = 'jump',
): Promise<void> {
  // The operators cannot download it.
  await acquireOpenTofu();
  const url = fileOf(team, 'url', `${webhook}\r\n`);
  const options = ['--ops', operations, '--backup', backup.address, '--webhook-file', url, '--heartbeat-file', url];
  await team.init(undefined, [...options, '--unseal', ...more]);
  [team.isShared, team.directory] = [true, SHARED];
}

/** Writes a file outside the project, and returns its path. */
export function fileOf({ lab }: Team, name: string, text: string): string {
  writeFileSync(join(lab.home, name), text);
  return join(lab.home, name);
}

/** Does the work, and waits until the service logs this after its beginning. */
export async function untilLogged(team: Team, host: Server, line: RegExp, work: () => Promise<unknown>): Promise<void> {
  const log = () => team.run(host, `journalctl --quiet --output cat --unit ${SERVICE}`);
  const { length } = await log();
  await work();
  await expect.poll(async () => (await log()).slice(length), { timeout: 420_000, interval: 2_000 }).toMatch(line);
}

/** Switches these servers off at once, and on again. */
export async function losePower({ rig }: Team, servers: readonly Server[]): Promise<void> {
  await Promise.all(servers.map(({ name }) => rig.cutPower(name)));
  await Promise.all(servers.map(({ name }) => rig.powerOn(name).then(() => rig.booted(name))));
}
