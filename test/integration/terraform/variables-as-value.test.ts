import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { applyPlan, LinesView } from '../../../src/terraform/apply.js';
import { planIn } from '../../../src/terraform/stack-plan.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

/** Fails unless the apply has the variable that was given, and lacks that of this process. */
const command = 'test "$GIVEN" = yes && test -z "$OWN"';
const configuration = {
  variable: { given: { default: 'no' }, own: { default: 'no' } },
  resource: { terraform_data: { check: { provisioner: { 'local-exec': { command } } } } },
  output: { seen: { value: `\${var.given} \${var.own}` } },
};

test('a plan and its apply get the variables that they are given, and no others of this process', async () => {
  const dir = await temporaryDir();
  const configurationFile = join(dir, 'cdk.tf.json');
  writeFileSync(configurationFile, JSON.stringify(configuration));
  const env = { ...process.env, TF_VAR_given: 'yes', GIVEN: 'yes' };
  vi.stubEnv('TF_VAR_own', 'yes').stubEnv('OWN', 'yes');
  onTestFinished(() => void vi.unstubAllEnvs());
  const deploy = async (options: { env?: NodeJS.ProcessEnv }) => {
    const plan = await planIn({ name: 'prod', dir, configurationFile }, options);
    return await applyPlan(plan, new LinesView(() => undefined), () => undefined).finally(plan.dispose);
  };

  expect(await deploy({})).toMatchObject({ succeeded: false });
  expect(await deploy({ env })).toMatchObject({ succeeded: true, outputs: { seen: 'yes no' } });
});
