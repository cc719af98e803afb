/** The Terraform resources of a cluster on another provider's machines. That provider's own can be of any type. */
export const machinesResources = {
  provider: 'quorate',
  created: { quorate_stock_machine: 'machine' },
  alike: {},
} as const;
