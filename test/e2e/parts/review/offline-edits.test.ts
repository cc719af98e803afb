import { expect, test } from 'vitest';
import { Custody, Engine, Seal } from '../../../../src/constructs/index.js';
import { refusalOf } from '../../../../src/review/index.js';
import { EVERYTHING } from '../../../support/everything.js';
import { CLUSTER_EDITS } from '../../../support/review/cluster-edits.js';
import { clusterStack, OfflinePair, verdictOf } from '../../../support/review/offline-pair.js';
import { PLATFORM_EDITS } from '../../../support/review/platform-edits.js';
import { SOAK } from '../../../support/soak.js';
import { RECIPIENTS } from '../../../support/stacks/synth.js';

const IN_CI = ['snapshots.every', 'hosts', 'platform.stateCommand', 'platform.volume.size'];
const EDITS = [...CLUSTER_EDITS, ...PLATFORM_EDITS]
  .filter(([option]) => EVERYTHING || IN_CI.includes(option))
  .flatMap(([option, first, second, forth, back]) => [
    { option, direction: 'made', from: first, to: second, expected: forth },
    ...(SOAK ? [{ option, direction: 'reverted', from: second, to: first, expected: back }] : []),
  ]);

test.each(EDITS)('an edit of $option that is $direction gets the verdict of a real plan (%#)', async (edit) => {
  const [before, after] = [clusterStack(edit.from), clusterStack(edit.to)];
  using pair = new OfflinePair(before, after);
  const offline = await pair.offline();
  const codes = offline.findings.map(({ code }) => code.replace('QRV-', ''));
  if (offline.plan.errored)
    expect(offline.headline).toMatch(/^(QRT-|planning failed: Instance cannot be destroyed)|would be destroyed/);
  else expect(codes).toEqual(expect.arrayContaining(edit.expected.split(' ').filter(Boolean)));

  if ([before, after].some(({ provider }) => Object.keys(provider).length > 1)) {
    if (offline.changes.some(({ type, kind }) => !/^(quorate|terraform)_/.test(type) && kind !== 'replace'))
      expect(codes).toContain('PLAN-OFFLINE');
    return;
  }
  const real = await pair.real();
  expect(verdictOf(offline)).toEqual(verdictOf(real));
  if (real.decision !== 'blocked') expect(refusalOf(offline, real, offline.approval?.configuration)).toBeNull();
});

test.each([
  ['AWS', 'platform.region'],
  ['Azure', 'platform.resourceGroup'],
  ['Google Cloud', 'platform.project'],
])('an upgrade on %s is a blue/green change that needs no real plan', async (_, option) => {
  const props = PLATFORM_EDITS.find(([one]) => one === option)?.[1];
  const [before, after] = ['1.19.0', '1.21.4'].map((version) =>
    clusterStack({ ...props, engine: Engine.vault(version) }),
  );
  using pair = new OfflinePair(before, after);
  const { decision, headline } = await pair.offline();
  expect(headline).toMatch(/^vault 1.19.0 → 1.21.4 · 3 machines replaced, quorum kept: lowest tolerance 1/);
  expect(decision).toBe('changes');
});

test('a new share holder with an unusable PGP key blocks the review, as it blocks a real plan', async () => {
  const [before, after] = [2, 3].map((count) =>
    clusterStack({
      seal: Seal.peers(),
      custody: Custody.pgp({ recipients: RECIPIENTS.slice(0, count), threshold: 2 }),
    }),
  );
  using pair = new OfflinePair(before, after);
  const offline = await pair.offline();
  expect(offline.headline).toMatch(/^QRT-PGP-KEY: the PGP key of Recipient Three/);
  expect(verdictOf(offline)).toEqual(verdictOf(await pair.real()));
});

test('servers that waited for an adoption are not called empty, because it needs no commit', async () => {
  const props = PLATFORM_EDITS.find(([one]) => one === 'hosts')?.[1];
  const before = clusterStack({ ...props, standbyOf: 'outside', deletionProtection: false });
  using pair = new OfflinePair(before, { terraform: before.terraform, provider: before.provider });
  const { findings } = await pair.offline();
  expect(findings.map(({ detail }) => detail).join()).toContain('all secrets of the cluster are lost');
});
