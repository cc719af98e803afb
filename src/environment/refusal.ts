import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import * as z from 'zod';
import { type Look, type SealServerView, statusOf } from '../cluster/index.js';
import { knownReleaseData } from '../engine/index.js';
import { readLatestOperation, WHOLE, who } from '../operation/index.js';
import { QuorateError, type Refusal, refusal, type StatusReport, safetyOf, supportGap } from '../schema/index.js';
import { lookClosely } from './cluster.js';
import type { Environment } from './environment.js';
import { assertCurrentStore } from './outdated-store.js';
import { assertOwnStore } from './own-store.js';
import type { EnvironmentPaths } from './paths.js';
import { lastDrill } from './restore-drill/record.js';
import { findSealServer } from './seal-server.js';

type Home = Pick<EnvironmentPaths, 'home'>;

const kept = refusal.extend({ schema: z.literal(1) });

/**
 * Records why the provider refused something to Terraform, so that the user can read it again: what a program prints
 * right before it ends may not reach the terminal. It is kept outside the environment, which no plan may change.
 *
 * @param what the refused action; its next success deletes the record
 */
export function noteRefusal(paths: Home, what: string, reason: string): void {
  const note: z.infer<typeof kept> = { schema: 1, when: new Date().toISOString(), who: who(), what, reason };
  mkdirSync(dirname(fileOf(paths)), { recursive: true });
  writeFileSync(fileOf(paths), `${JSON.stringify(note, null, 2)}\n`, { mode: 0o600 });
}

/** Deletes the record after the refused action has succeeded. */
export function endRefusal(paths: Home, what: string): void {
  if (readNote(paths)?.what === what) forgetRefusal(paths);
}

/** Deletes the record, whatever it is about. */
export function forgetRefusal(paths: Home): void {
  rmSync(fileOf(paths), { force: true });
}

function fileOf({ home }: Home): string {
  return `${home}.refusal.json`;
}

/** The last refusal or failure that no later success has made obsolete; null when there is none. */
export async function lastRefusal({ paths, store }: Pick<Environment, 'paths' | 'store'>): Promise<Refusal | null> {
  const noted = readNote(paths);
  const entries = (await readLatestOperation(store).catch(() => [])).map(({ entry }) => entry);
  const last = entries.findLast(({ step }) => step === WHOLE);
  if (last?.state !== 'failed') return noted;
  // Terraform's record of the same failed deploy says more than the journal.
  if (noted !== null && noted.when >= last.when) return noted;
  return { when: last.when, who: last.who, what: last.kind, reason: last.result ?? 'no reason was recorded' };
}

function readNote(paths: Home): Refusal | null {
  try {
    const { when, who: by, what, reason } = kept.parse(JSON.parse(readFileSync(fileOf(paths), 'utf8')));
    return { when, who: by, what, reason };
  } catch {
    return null;
  }
}

/** The report of `quorate status`; undefined before the first deploy. Changes nothing. */
export async function readStatus(environment: Environment): Promise<StatusReport | undefined> {
  await assertOwnStore(environment);
  const [seen, balancer, sealServer, drill, snapshots, last_refusal] = await Promise.all([
    // As `quorate plan` does: what it finds to do is not healthy.
    lookClosely(environment),
    environment.site().then((site) => site.balancer()),
    sealServerOf(environment),
    lastDrill(environment.store),
    environment.snapshots.list(),
    lastRefusal(environment),
  ]);
  const restoreDrill = drill && { when: drill.when, snapshot: drill.snapshot };
  if (!seen) return undefined;
  const report = statusOf(seen.spec, seen.look, balancer, sealServer);
  const inEscrow = snapshots.find(({ kind, cluster_id }) => kind === 'escrow' && cluster_id === report.cluster_id);
  const escrow = inEscrow ? { when: inEscrow.taken, snapshot: inEscrow.id } : null;
  const now = Date.now();
  const releases = await knownReleaseData(process.env, now);
  return {
    ...report,
    ...(await ifOutdated(environment, seen.look)),
    engine_support: supportGap(seen.spec.engine, releases),
    engine_safety: safetyOf(seen.spec.engine, releases, now),
    restore_drill: restoreDrill,
    escrow,
    last_refusal,
  };
}

/** With an outdated store every other problem is a misreading, and its fix could harm the cluster. */
async function ifOutdated(environment: Environment, look: Look): Promise<Partial<StatusReport>> {
  try {
    await assertCurrentStore(environment, look);
    return {};
  } catch (error) {
    if (!(error instanceof QuorateError && error.code === 'QRT-STORE-OUTDATED')) throw error;
    return { healthy: false, problems: [{ code: error.code, message: error.message, fix: error.cure }] };
  }
}

/** Whether members could unseal now, as the agent of the seal server reports it; null without a seal server. */
async function sealServerOf(environment: Environment): Promise<SealServerView | null> {
  const server = await findSealServer(environment);
  if (!server) return null;
  const { id } = server;
  if ((await (await environment.site()).state(id)) === 'stopped') return { id, state: 'down' };
  const status = await environment
    .agent(id)
    .then((agent) => agent.status())
    .catch(() => null);
  if (!status) return { id, state: 'unknown' };
  const { health_code, process } = status.engine;
  if (health_code === null) return { id, state: process === 'running' ? 'unknown' : 'down' };
  return { id, state: health_code === 200 ? 'serving' : 'sealed' };
}
