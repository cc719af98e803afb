import { createHash } from 'node:crypto';
import { readFileSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import type { PgpKeyPair } from '../../../src/custody/index.js';
import { foreignPair } from '../custody/foreign-pair.js';
import { testEngine } from '../engine/test-engine.js';
import { Lab } from '../labs/lab.js';

/** Path of the engine in the project. */
const ENGINE = 'engine';
const DAY_MS = 24 * 3_600_000;

/**
 * Text of `stacks/main.ts` with a cluster whose shares are held by the people of `TEST_RECIPIENTS`. Such a cluster is
 * not a lab, so an engine that was built here is only accepted with its checksum.
 */
function main(environment: string): string {
  return `
import { App, LocalBackend, TerraformStack } from 'cdktf';
import { Custody, Engine, HaCluster, Platform } from '../src/constructs/index.js';
const recipients = JSON.parse(process.env['TEST_RECIPIENTS'] ?? '[]');
const app = new App();
const stack = new TerraformStack(app, '${environment}');
new LocalBackend(stack, { path: '../../../.quorate/${environment}/terraform.tfstate' });
new HaCluster(stack, 'vault', {
  engine: Engine.file({ name: 'vault', version: '1.21.4', ...JSON.parse(process.env['TEST_ENGINE'] ?? '{}') }),
  platform: Platform.local(),
  custody: Custody.pgp({ recipients, threshold: recipients.length }),
  deletionProtection: false,
});
app.synth();
`;
}

/** A checkout whose cluster's shares are held by people. */
export async function labOfPeople(label: string): Promise<Lab> {
  const engine = await testEngine();
  const sha256 = createHash('sha256').update(readFileSync(engine)).digest('hex');
  const lab = Lab.create({ label, main, variables: { TEST_ENGINE: JSON.stringify({ path: ENGINE, sha256 }) } });
  symlinkSync(engine, path.join(lab.dir, ENGINE));
  return lab;
}

/** The variables that name the holders of a deploy's shares. */
export function heldBy(...people: readonly PgpKeyPair[]): Record<string, string> {
  return { TEST_RECIPIENTS: JSON.stringify(people.map(({ public: key }) => key)) };
}

export function person(): Promise<PgpKeyPair> {
  return foreignPair({ type: 'ecc', curve: 'nistP256' });
}

/** A key that can only sign. */
export function signer(): Promise<PgpKeyPair> {
  return foreignPair({ type: 'ecc', curve: 'ed25519Legacy', subkeys: [{ sign: true }] });
}

/** A key that expired yesterday. */
export function formerPerson(): Promise<PgpKeyPair> {
  const date = new Date(Date.now() - 2 * DAY_MS);
  return foreignPair({ type: 'ecc', curve: 'nistP256', date, keyExpirationTime: DAY_MS / 1_000 });
}
