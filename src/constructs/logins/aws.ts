import { Fn, type TerraformResource, Token } from 'cdktf';
import { Construct } from 'constructs';
import * as z from 'zod';
import { serviceUrl } from '../../schema/index.js';
import { clusterIdIn, hostOf } from './needs.js';
import type { AwsLoginProps, AwsRoleProps } from './props.js';
import { loginResource, roleValues } from './resources.js';
import { validated, validRole, workloadRole } from './validate.js';

const ROLE_ARN = /^arn:aws[a-z-]*:iam::\d{12}:role\/[\w+=,.@/-]*[\w+=,.@-]$/;
const roleArn = z
  .string('expected the ARN of an IAM role')
  .refine(
    (arn) => Token.isUnresolved(arn) || ROLE_ARN.test(arn),
    'expected the ARN of one IAM role, without wildcards',
  );
const awsRole = workloadRole.safeExtend({ roleArns: z.array(roleArn).min(1, 'expected the ARN of an IAM role') });

/**
 * Lets IAM roles log in at `auth/ID` with a signed request for their identity. The engine stores no key, and needs no
 * permission. A request counts only if it was signed for this cluster's ID. The stack needs the provider `vault`.
 *
 * @example
 * new AwsLogin(stack, 'aws').addRole('shop', { roleArns: [role.arn], policies: ['app-secrets'] });
 */
export class AwsLogin extends Construct {
  readonly #backend: TerraformResource;

  /** @throws Error for a cluster with OpenBao that lacks the plugin */
  constructor(scope: Construct, id: string, props: AwsLoginProps = {}) {
    super(scope, id);
    const host = hostOf(this);
    if (host?.hasAuthMethod('aws') === false) {
      throw new Error(
        "OpenBao has the auth method aws as a plugin: add { type: 'auth', name: 'aws', version: 'vX.Y.Z' } to the cluster's image.plugins, and deploy that first",
      );
    }
    const options = z.strictObject({
      region: z
        .string()
        .regex(/^[a-z]+(-[a-z]+)+-\d$/)
        .optional(),
    });
    const { region = host?.awsRegion ?? 'us-east-1' } = validated(id, options, props);
    if (region !== host?.awsRegion) host?.reachInternet();
    this.#backend = loginResource(this, 'vault_auth_backend', { type: 'aws', path: id });
    loginResource(this, 'vault_aws_auth_backend_client', {
      backend: this.#backend.getStringAttribute('path'),
      iam_server_id_header_value: clusterIdIn(this),
      sts_endpoint: serviceUrl('sts', region),
      sts_region: region,
    });
  }

  /** Declares a role. @throws Error when an option is unknown or invalid */
  addRole(name: string, props: AwsRoleProps): void {
    const role = validRole(this, name, awsRole, props);
    const client = this.node.findChild(`vault_aws_auth_backend_client-${this.node.id}`) as TerraformResource;
    loginResource(this, 'vault_aws_auth_backend_role', {
      ...roleValues(this.#backend, name, role),
      // No role exists before logins are bound to the cluster.
      backend: client.getStringAttribute('backend'),
      auth_type: 'iam',
      bound_iam_principal_arns: role.roleArns.map(withoutPath),
      // That would need access to IAM, which has no VPC endpoint in most regions, and a role in every account.
      resolve_aws_unique_ids: false,
    });
  }
}

/** STS names a role without its path. */
function withoutPath(arn: string): string {
  return Token.isUnresolved(arn) ? Fn.replace(arn, '/:role/.*//', ':role/') : arn.replace(/:role\/.*\//, ':role/');
}
