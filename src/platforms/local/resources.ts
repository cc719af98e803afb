/** The Terraform resources of a cluster on this host. All platforms use `quorate_member`. */
export const localResources = {
  provider: 'quorate',
  created: {
    quorate_machine: 'machine',
    quorate_member: 'member',
    quorate_attachment: 'attachment',
    quorate_load_balancer: 'balancer',
    quorate_seal: 'seal',
  },
  alike: {},
} as const;
