import * as z from 'zod';

/** An EC2 Instance Connect endpoint: it leads to port 22 of the machines of its network. */
export const connectEndpoint = z.object({ id: z.string().min(1), dns_name: z.string().min(1) });

/** Where an environment's machines are on EC2. */
export const machineSite = z.object({
  type: z.literal('ec2'),
  /** For example `eu-west-1`. */
  region: z.string().min(1),
  /** The EC2 Instance Connect endpoint that leads to the machines; without one they are reached directly. */
  instance_connect: connectEndpoint.optional(),
});
export type MachineSite = z.infer<typeof machineSite>;

/** Where an environment's machines are when any Terraform provider creates them: how to ask that provider. */
export const providerSite = z.object({
  type: z.literal('machines'),
  /** Shell command that prints `running`, `stopped` or `gone`. */
  state_command: z.string().min(1).optional(),
  /** Shell command that prints what a machine has written on its console. */
  console_command: z.string().min(1).optional(),
});
export type ProviderSite = z.infer<typeof providerSite>;

/** An environment on existing servers. */
export const hostsSite = z.object({
  type: z.literal('hosts'),
  /** Whether its nodes run as services on the servers' own addresses, and not in containers. */
  services: z.boolean().optional(),
});
export type HostsSite = z.infer<typeof hostsSite>;

/** Where an environment's machines are on Azure. */
export const azureSite = z.object({
  type: z.literal('azure'),
  subscription: z.string().min(1),
  resource_group: z.string().min(1),
  /** For example `westeurope`. */
  region: z.string().min(1),
});
export type AzureSite = z.infer<typeof azureSite>;

/** Where an environment's machines are on Google Cloud. */
export const googleSite = z.object({
  type: z.literal('google'),
  project: z.string().min(1),
  /** For example `europe-west1`. */
  region: z.string().min(1),
  zones: z.array(z.string()),
});
export type GoogleSite = z.infer<typeof googleSite>;

/** Where an environment's machines are when they are not on the operator's own computer. */
export const anySite = z.object({
  /** `machines`: another Terraform provider creates them. `hosts`: they run on servers that exist. */
  type: z.enum(['ec2', 'machines', 'hosts', 'azure', 'google']),
  /** Only in a cloud. */
  region: machineSite.shape.region.optional(),
  instance_connect: machineSite.shape.instance_connect,
  /** Only on Azure. */
  subscription: azureSite.shape.subscription.optional(),
  resource_group: azureSite.shape.resource_group.optional(),
  /** Only on Google Cloud. */
  project: googleSite.shape.project.optional(),
  zones: googleSite.shape.zones.optional(),
  /** Only for `machines`. */
  state_command: providerSite.shape.state_command,
  console_command: providerSite.shape.console_command,
  /** Only for `hosts`. */
  services: hostsSite.shape.services,
});
