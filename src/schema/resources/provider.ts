import * as z from 'zod';
import { required } from './attributes.js';

/**
 * The provider as Terraform knows it: local name, source address, and the release its content-addressed versions
 * start with. It is independent of the package's version, because users' HCL modules pin it.
 */
export const PROVIDER = { name: 'quorate', source: 'registry.terraform.io/quorate/quorate', release: '0.1.0' } as const;

/** Configuration of the provider block. */
export const providerAttributes = {
  project_dir: required(z.string().min(1), {
    description: "The project's root, relative to the directory that Terraform runs in, so that a saved plan can move.",
  }),
};

/** The Terraform variable in which synthesis lists a stack's unknown options for the review. */
export const UNKNOWN_OPTIONS = 'quorate_unknown_options';

/** The program that plans and applies. */
export type TerraformTool = 'terraform' | 'opentofu';

/** The tool that `TERRAFORM_BINARY_NAME` specifies, as cdktf reads it. */
export function terraformToolOf(env: Readonly<Record<string, string | undefined>>): TerraformTool {
  return /tofu[^/]*$/.test(env['TERRAFORM_BINARY_NAME'] ?? '') ? 'opentofu' : 'terraform';
}
