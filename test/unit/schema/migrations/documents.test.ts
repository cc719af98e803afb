import fc from 'fast-check';
import { describe, expect, test, vi } from 'vitest';
import { deployedBy, deployedWith, NO_OP_STATE, OpStateStore, readSpec } from '../../../../src/cluster/index.js';
import { SealedStore } from '../../../../src/custody/index.js';
import { rolloutReport, rolloutReportSchema } from '../../../../src/rollout-report/index.js';
import { upgradeDocument } from '../../../../src/schema/index.js';
import { encodeJson, readDocument, readHistory, readIdentity, readJournal } from '../../../../src/state/index.js';
import { sharesFor } from '../../../support/cli/recoverable.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { MemoryStore } from '../../../support/state/memory-store.js';
import { entry, upgrade } from '../../rollout-report/builders.js';

const BUILD = { version: '0.3.0', agent_revision: 8 };
const SPEC = { ...spec(THREE), tool: 'opentofu', deployed_by: BUILD };
const FACTS = { ...NO_OP_STATE, triedFor: 'x', secondLeads: true, stale: ['a'], strandedSnapshots: ['s'] };
const ENTRY = entry(0, { type: 'remove', node: 'a' }, 'started', { step: 'remove a', tolerance: 1 });
const REPORT = rolloutReport(upgrade());
const SEALED = {
  ...{ schema: 1, state: 'confirmed', cluster: 'vault', cluster_id: 'id', operation: 'deploy-1', node_id: 'a' },
  ...{ seal: 'shamir', kind: 'unseal', intended: '', replied: '', confirmed: '', root_revoked: '', root_token: null },
  ...sharesFor(['ann'], 'second'),
  ...{ pending: null, former: [], in_force: [{ since: '', generation: 'second' }] },
};
const EVENT = { code: 'QRT-PAUSED', severity: 'warning', subjects: [{ kind: 'node', ids: ['a'] }] };
const CURRENT: Readonly<Record<string, object>> = {
  'cluster/spec': SPEC,
  'cluster/facts': FACTS,
  'cluster/routine': { schema: 1, open: [{ ...EVENT, check: 'nodes' }], unsent: [EVENT], failed: [] },
  'custody/sealed/vault/entry': SEALED,
  'journal/00000001/000001': ENTRY,
  'history/operations/00000001': { schema: 1, entries: [ENTRY] },
  'reports/deploy-00000001.json': REPORT,
};

function without(document: object, ...fields: readonly string[]): object {
  return Object.fromEntries(Object.entries(document).filter(([field]) => !fields.includes(field)));
}

/** A store with this document, which fails on any write. */
async function storeWith(key: string, document: object): Promise<MemoryStore> {
  const store = new MemoryStore();
  await store.put(key, encodeJson(document));
  vi.spyOn(store, 'put').mockRejectedValue(new Error('reading must not write'));
  return store;
}

describe('a document of an earlier release', () => {
  test('has the options of the cluster that were added later, as if the stack left them out', async () => {
    const store = await storeWith('cluster/spec', without(SPEC, 'names', 'hosts', 'client_tls', 'deletion_protection'));
    const added = { names: null, hosts: null, client_tls: null, deletion_protection: true };
    expect(await readSpec(store)).toEqual({ ...spec(THREE), ...added });
  });

  test('was deployed with Terraform, by an unknown build', async () => {
    const store = await storeWith('cluster/spec', spec(THREE));
    expect([await deployedWith(store), await deployedBy(store)]).toEqual(['terraform', undefined]);
  });

  test('remembers no trial, adoption, failover or stranded snapshot', async () => {
    const later = [
      'triedFor',
      'joining',
      'secondLeads',
      'stale',
      'takeover',
      'strandedSnapshots',
      'discardedSnapshots',
    ];
    const store = await storeWith('cluster/facts', without({ ...FACTS, peakVoters: 3 }, ...later));
    expect(await new OpStateStore(store).read()).toEqual({ ...NO_OP_STATE, peakVoters: 3 });
  });

  test('has the initial shares, and no history of them', async () => {
    const stored = without(SEALED, 'generation', 'pending', 'former', 'in_force');
    const store = await storeWith('custody/sealed/vault/entry', stored);
    expect(await new SealedStore(store, 'vault').read()).toEqual({ ...SEALED, generation: 'initial', in_force: [] });
  });

  test('has its steps as data and no negative tolerance, in the journal and in the history', async () => {
    const stored = { ...without(ENTRY, 'what'), tolerance: -1 };
    const journal = await readJournal(await storeWith('journal/00000001/000001', stored));
    const history = await readHistory(await storeWith('history/operations/00000001', { schema: 1, entries: [stored] }));
    expect(journal.map((placed) => placed.entry)).toEqual([{ ...ENTRY, tolerance: 0 }]);
    expect(history).toEqual([[{ ...ENTRY, tolerance: 0 }]]);
  });

  test.each(['is put back', 'is restored'])('has the safety snapshot before one that %s', (words) => {
    const stored = { step: `take a safety snapshot before s-1 ${words}` };
    const what = { type: 'take-safety-snapshot', before: 's-1' };
    expect(upgradeDocument('journal/00000001/000001', stored)).toEqual({ ...stored, what });
  });

  test('has steps as data and no negative tolerance in a report, whose time without tolerance is unknown', async () => {
    const key = 'reports/deploy-00000001.json';
    const step = without(REPORT.steps[0] ?? {}, 'what');
    const steps = ['join a as a non-voter', 'other words'].map((words) => ({ ...step, step: words, tolerance: -2 }));
    const store = await storeWith(key, { ...without(REPORT, 'no_tolerance_ms'), steps, lowest_tolerance: -1 });
    expect(await readDocument(store, key, rolloutReportSchema)).toMatchObject({
      lowest_tolerance: 0,
      no_tolerance_ms: null,
      steps: [
        { what: { type: 'join', node: 'a', nonVoter: true }, tolerance: 0 },
        { what: null, tolerance: 0 },
      ],
    });
  });

  test.each([
    ['QRT-DRILL-FAILED', 'duties', 'error'],
    ['QRT-PACKAGES-OLD', 'advice', 'warning'],
    ['QRT-PAUSED', 'repairs', 'error'],
    ['QRT-NODE-DISK', 'status', 'error'],
  ])("has the service's problem %s with the check %s and the severity %s", (code, check, severity) => {
    expect(upgradeDocument('cluster/routine', { schema: 1, open: [{ code }], unsent: [{ code }] })).toEqual({
      schema: 1,
      open: [{ code, check, severity, subjects: [{ kind: 'node', ids: [] }] }],
      unsent: [{ code, severity, subjects: [] }],
    });
  });

  test('is refused without a field that every release wrote', async () => {
    const store = await storeWith('cluster/spec', without(SPEC, 'members'));
    await expect(readSpec(store)).rejects.toMatchObject({ code: 'QRT-STORE-CORRUPT' });
  });
});

test.each([
  ['identity', readIdentity],
  ['cluster/spec', readSpec],
  ['journal/00000001/000001', readJournal],
])('%s of a newer Quorate is refused as such, and its content is not quoted', async (key, read) => {
  const error = await read(await storeWith(key, { schema: 2, token: 'hvs.canary' })).catch((thrown) => thrown);
  expect(error).toMatchObject({ code: 'QRT-OLDER-QUORATE', message: expect.stringContaining(key) });
  expect(String(error)).not.toContain('canary');
});

describe.each(Object.entries(CURRENT))('the migrations of %s', (key, current) => {
  const fields = Object.keys(current);

  test('leave a current document as it is', () => {
    expect(upgradeDocument(key, current)).toEqual(current);
  });

  test('keep every stored field, whichever others are missing', () => {
    const property = fc.property(fc.subarray(fields), (missing) => {
      const stored = without(current, ...missing);
      expect(upgradeDocument(key, stored)).toMatchObject(stored);
    });
    fc.assert(property, { seed: 82 });
  });

  test('accept any JSON, do not modify it, and change nothing the second time', () => {
    const field = fc.constantFrom(...fields.filter((name) => name !== 'schema'));
    const property = fc.property(fc.dictionary(field, fc.jsonValue({ maxDepth: 2 })), (stored) => {
      const before = JSON.stringify(stored);
      const upgraded = upgradeDocument(key, stored);
      expect(JSON.stringify(stored)).toBe(before);
      expect(upgradeDocument(key, upgraded)).toEqual(upgraded);
    });
    fc.assert(property, { seed: 82 });
  });
});
