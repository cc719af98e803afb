/** The program that plans and applies. */
export type TerraformTool = 'terraform' | 'opentofu';

/** The tool that `TERRAFORM_BINARY_NAME` specifies, as cdktf reads it. */
export function terraformToolOf(env: Readonly<Record<string, string | undefined>>): TerraformTool {
  return /tofu[^/]*$/.test(env['TERRAFORM_BINARY_NAME'] ?? '') ? 'opentofu' : 'terraform';
}
