import { expect, test, vi } from 'vitest';
import { operator } from '../../../../src/provider/resources/operator.js';
import { anySite } from '../../../../src/schema/index.js';
import { quorateOperator } from '../../../../src/schema/resources/index.js';
import { called } from '../../../support/provider/resources/harness.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const NONE = Object.fromEntries(Object.keys(anySite.shape).map((name) => [name, null]));

test.each([
  [{ type: 'azure', subscription: 'one', resource_group: 'g', region: 'r' }, { subscription: 'two' }, 1],
  [{ type: 'azure', subscription: 'one', resource_group: 'g', region: 'r' }, { resource_group: 'h' }, 1],
  [{ type: 'google', project: 'one', region: 'r', zones: ['r-a'] }, { project: 'two' }, 1],
  [{ type: 'google', project: 'one', region: 'r', zones: ['r-a'] }, { zones: ['r-b'] }, 0],
])('an environment in %j whose stack names %j has %d errors', async (site, change, count) => {
  vi.stubEnv('CI', '');
  const prior = { environment: 'prod', site: { ...NONE, ...site }, id: 'prod', public_key: 'key' };
  const resource = called(quorateOperator, operator, await temporaryDir());
  const { diagnostics = [] } = await resource.plan(prior, { environment: 'prod', site: { ...prior.site, ...change } });
  expect(diagnostics).toMatchObject(
    Array(count).fill({ severity: 'ERROR', summary: expect.stringContaining('QRT-SITE-CHANGED') }),
  );
});
