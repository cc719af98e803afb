import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { type PgpKeyPair, SealedStore } from '../../../src/custody/index.js';
import { DiskStore } from '../../../src/state/index.js';
import { Evidence } from '../../support/crash/evidence.js';
import { formerPerson, heldBy, labOfPeople, person, signer } from '../../support/crash/people.js';
import { processesIn } from '../../support/crash/process-tree.js';
import { expectVerified } from '../../support/crash/verified.js';
import { CLUSTER_ID, intent, reply } from '../../support/custody/initialization.js';
import type { Lab } from '../../support/labs/lab.js';

vi.setConfig({ testTimeout: 600_000 });

let lab: Lab;
let evidence: Evidence;
let people: PgpKeyPair[];

beforeAll(async () => {
  lab = await labOfPeople('refused');
  evidence = new Evidence(lab);
  people = [await person(), await person()];
});
afterAll(() => lab.remove());

/** Expects the deploy to fail and to leave neither a machine nor a process. */
async function expectRefused(code: string, variables = heldBy(...people)): Promise<string> {
  const { exitCode, text } = await lab.cdktf(['deploy', lab.environment, '--auto-approve'], { variables });
  expect(exitCode).toBe(1);
  expect(text).toContain(code);
  expect(evidence.machines()).toEqual([]);
  expect(processesIn(lab.dir)).toEqual([]);
  return text.replace(/\s+/g, ' ');
}

it('refuses a working store that cannot be written, before it creates anything', async () => {
  mkdirSync(lab.store, { recursive: true });
  writeFileSync(path.join(lab.store, 'working'), 'a file where the folder should be');
  try {
    expect(await expectRefused('QRT-WORKING-STORE')).toContain('Nothing was changed');
  } finally {
    rmSync(path.join(lab.store, 'working'));
  }
});

it.each([
  ['that can only sign', signer, 'has no valid subkey for encryption'],
  ['that has expired', formerPerson, 'has expired on'],
])('refuses a share holder with a key %s, before it creates anything', async (_, make, reason) => {
  const [first] = people;
  const text = await expectRefused('QRT-PGP-KEY', heldBy(...(first ? [first] : []), await make()));
  expect(text).toContain(`the PGP key of Recipient (recipient 2) ${reason}`);
  expect(text).toContain('Ask its owner for a new export');
});

it('refuses a new cluster if the sealed store already has a confirmed one with this name', async () => {
  const sealed = new SealedStore(new DiskStore(lab.store), 'vault');
  await sealed.apply({ event: 'intend', intent });
  await sealed.apply({ event: 'reply', reply });
  await sealed.apply({ event: 'confirm', cluster_id: CLUSTER_ID });
  const before = await sealed.read();
  expect(await expectRefused('QRT-INIT-EXISTS')).toContain('archive the entry first');
  expect(await sealed.read()).toEqual(before);
  await sealed.apply({ event: 'archive', reason: 'its data is not needed' });
});

it('deploys after these problems are solved, and keeps the keys of the earlier cluster', async () => {
  await lab.deploy(heldBy(...people));
  await expectVerified(lab, { holders: people, archived: [intent.operation] });
});
