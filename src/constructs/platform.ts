import { AwsPlatform, type AwsPlatformProps } from './aws/index.js';
import { AzurePlatform } from './azure/platform.js';
import type { AzurePlatformProps } from './azure/props.js';
import { GooglePlatform } from './google/platform.js';
import type { GooglePlatformProps } from './google/props.js';
import { HostsPlatform } from './hosts/platform.js';
import type { HostProps, HostsPlatformProps } from './hosts/props.js';
import { LocalPlatform, type LocalPlatformProps } from './local/platform.js';
import { MachinesPlatform } from './machines/platform.js';
import type { MachinesPlatformProps } from './machines/props.js';
import type * as placement from './placement.js';

/** Where the machines run. Create one with a factory of `Platform`, for example `Platform.local()`. */
export type Platform = placement.Platform;

/**
 * Where the machines run.
 *
 * @example
 * Platform.local({ zones: 3 });
 * Platform.aws({ region: 'eu-west-1', operators: ['10.1.0.0/24'], breakGlassRole: 'quorate-break-glass' });
 */
export const Platform = {
  /** This host, which has to run Linux. */
  local: (props: LocalPlatformProps = {}): LocalPlatform => new LocalPlatform(props),
  /** Amazon Web Services: EC2 instances in one region, spread over its availability zones. */
  aws: (props: AwsPlatformProps): AwsPlatform => new AwsPlatform(props),
  /** Microsoft Azure: virtual machines in one region, spread over its availability zones. @throws Error when a property is wrong */
  azure: (props: AzurePlatformProps): AzurePlatform => new AzurePlatform(props),
  /** Google Cloud: instances of Compute Engine in one region, spread over its zones. @throws Error when a property is wrong */
  google: (props: GooglePlatformProps): GooglePlatform => new GooglePlatform(props),
  /** Servers that any Terraform provider creates: Hetzner, Proxmox, OpenStack, libvirt, vSphere … */
  machines: (props: MachinesPlatformProps): MachinesPlatform => new MachinesPlatform(props),
  /**
   * Servers that exist already, one for each node, reached by SSH. Nothing is installed on them.
   *
   * @throws Error when a property is wrong, or an address is named twice
   * @example
   * Platform.hosts([1, 2, 3].map((n) => ({ address: `10.0.0.1${n}`, user: 'admin' })));
   */
  hosts: (hosts: readonly HostProps[], props: HostsPlatformProps = {}): HostsPlatform =>
    new HostsPlatform(hosts, props),
} as const;
