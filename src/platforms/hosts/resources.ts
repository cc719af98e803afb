/** The Terraform resources of a cluster on servers that exist, beside `quorate_member`. */
export const hostsResources = {
  provider: 'quorate',
  created: { quorate_hosted_machine: 'machine' },
  alike: {},
} as const;
