import { expect, test } from 'vitest';
import { type ClusterSpec, writeSpec } from '../../../src/cluster/index.js';
import { openEnvironment } from '../../../src/environment/index.js';
import type { PreflightRequest } from '../../../src/platforms/index.js';
import { checkDeployed } from '../../../src/provider/resources/preflight.js';
import { spec, THREE } from '../../support/cluster/spec/example.js';
import { REQUEST } from '../../support/platforms/aws/preflight/fake-account.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const DEPLOYED = { ...REQUEST, names: { key: 'ours', audit: 'logs' } };

/** Codes of the warnings. @param cluster null before the first cluster */
async function edited(edit: Partial<PreflightRequest>, cluster: Partial<ClusterSpec> | null = {}, before = {}) {
  const environment = openEnvironment(await temporaryDir(), 'prod');
  if (cluster) await writeSpec(environment.store, spec(THREE, cluster));
  const warnings: string[] = [];
  const warn = (summary: string) => void warnings.push(summary.split(':')[0] ?? '');
  await checkDeployed(environment, { ...DEPLOYED, ...before }, { ...DEPLOYED, ...edit }, warn);
  return warnings;
}

test.each<[string, Partial<PreflightRequest>]>([
  ['QRT-ZONE-ORDER', { zones: REQUEST.zones.toReversed() }],
  ['QRT-ZONE-ORDER', { subnet_ids: ['subnet-2', 'subnet-1', 'subnet-3'] }],
  ['QRT-SEAL-IN-USE', { names: { key: 'another', audit: 'logs' } }],
])('refuses with %s only once there is a cluster: %j', async (code, edit) => {
  await expect(edited(edit)).rejects.toMatchObject({ code });
  expect(await edited(edit, null)).toEqual([]);
});

test('accepts other zones, and subnets that are not known yet', async () => {
  expect(await edited({ zones: ['eu-west-1c', 'eu-west-1a'], subnet_ids: null })).toEqual([]);
});

test('a standby without a cluster may take another key', async () => {
  expect(await edited({ names: { audit: 'logs' } }, { standby_of: 'primary' })).toEqual([]);
});

test('a stack on AWS that always had a key of its own is not refused after an earlier release', async () => {
  expect(await edited({ names: {} }, {}, { names: null })).toEqual([]);
});

test('warns when the bucket of audit logs leaves the stack', async () => {
  expect(await edited({ names: { key: 'ours' } })).toEqual(['QRT-STORAGE-REMOVED']);
});
