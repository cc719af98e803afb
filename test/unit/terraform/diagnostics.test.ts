import { expect, test } from 'vitest';
import { ownErrors, planErrors } from '../../../src/terraform/diagnostics.js';

const REFRESH = `quorate_image.image: Refreshing state... [id=sha256:ccb3]

Planning failed. Terraform encountered an error while generating this plan.

`;
const diagnostic = (summary: string, address: string) => `
${summary}

  with ${address},
  on cdk.tf.json line 108, in resource.${address}:
 108:       }

Nothing was changed.
`;
const OURS = 'Error: QRT-FOREIGN-STATE: this Terraform state belongs to the environment prod';

test('an error that several resources report is shown once, with its fix', () => {
  const output = [
    REFRESH,
    diagnostic(OURS, 'quorate_image.image'),
    diagnostic('Warning: Deprecated', 'aws_instance.a'),
    diagnostic(OURS, 'quorate_load_balancer.balancer'),
  ].join('');
  expect(ownErrors(output)).toBe(`${OURS}\n\nNothing was changed.`);
});

test('errors are read without the configuration that they quote', () => {
  const output = `${REFRESH}${diagnostic('Error: No credentials', 'aws_instance.a')}Releasing state lock. This may take`;
  expect(planErrors(output)).toEqual([{ summary: 'No credentials', detail: 'Nothing was changed.' }]);
});

test("other failures need Terraform's whole output", () => {
  const foreign = diagnostic('Error: No valid credential sources found', 'aws_instance.a');
  expect(ownErrors(REFRESH + diagnostic(OURS, 'quorate_image.image') + foreign)).toBeNull();
  expect(ownErrors(REFRESH)).toBeNull();
});
