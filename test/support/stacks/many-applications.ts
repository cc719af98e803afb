import { type App, TerraformStack, TerraformVariable } from 'cdktf';
import { Provider } from '../../../examples/machines/blocks.js';
import { Application, Login } from '../../../src/constructs/index.js';

/** A configuration stack whose applications each have two logins. */
export function manyApplications(app: App, count: number): TerraformStack {
  const stack = new TerraformStack(app, 'prod-config');
  new Provider(stack, 'hashicorp/vault', '5.9.0');
  const condition = '${var.quorate_environment == "prod"}';
  new TerraformVariable(stack, 'quorate_environment', {}).addValidation({ condition, errorMessage: 'Another one.' });
  for (let index = 0; index < count; index += 1) {
    const logins = [
      Login.awsRole(`arn:aws:iam::123456789012:role/app${index}`),
      Login.github({ repositoryId: index + 1, ref: 'refs/heads/main' }),
    ];
    new Application(stack, `app${index}`, {
      reads: [`app${index}/*`],
      logins,
      policies: [`application-app${count - 1}`],
    });
  }
  return stack;
}
