import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { NEW, OLD } from '../../support/labs/engine.js';
import { sharedLab } from '../../support/labs/shared-lab.js';
import { edits } from './edits.js';

const shared = sharedLab({ label: 'reviews', variables: OLD });
const { lab } = shared;
const review = (args: string[], variables: Record<string, string>) => lab.quorate(['review', ...args], { variables });

test('a review is never green when Terraform was told not to refresh', async () => {
  const variables = { ...NEW, TF_CLI_ARGS_plan: '-refresh=false' };
  const outcome = await review(['--stack', lab.environment], variables);
  expect(outcome.exitCode, outcome.text).toBe(3);
  expect(outcome.stdout).toContain('QRV-PLAN-STALE');
  // The plan alone says so as well: the prior state still holds the membership plan of the last apply.
  await lab.cdktf(['diff', lab.environment], { variables });
  const alone = await review([path.join(lab.dir, 'cdktf.out/stacks', lab.environment, 'plan')], NEW);
  expect(alone.exitCode, alone.text).toBe(3);
  expect(alone.stdout).toContain('QRV-PLAN-STALE');
});

test('a deploy moves the cluster from Vault to OpenBao, with its data', async () => {
  const { cluster_id } = await lab.status();
  const { text } = await lab.deploy({ QUORATE_LAB_ENGINE: 'openbao@2.7.2' });
  expect(text).toMatch(/vault 1\.19\.0 → openbao 2\.7\.2.*no way back/);
  const moved = await lab.status();
  expect(moved).toMatchObject({ healthy: true, voters: 3, cluster_id, engine: { name: 'openbao' } });
  expect(moved.nodes.map(({ version }) => version)).toEqual(['2.7.2', '2.7.2', '2.7.2']);
  expect(await shared.get('kept')).toBe('from the beginning');
});

describe('the review of an edited stack', () => edits(shared));
