import { Lazy, type TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import * as z from 'zod';
import { hexSha256, quotedWord } from '../../lib/index.js';
import { imageLabel, LABELS, STOCK_RECIPE } from '../../platforms/machines/recipe.js';
import {
  AGENT_PROGRAM,
  MACHINE_PROGRAM,
  PORTS,
  type ProvisioningStep,
  tcpPort,
  USUAL_ARCHITECTURE,
} from '../../schema/index.js';
import { architectureNamed } from '../architecture.js';
import type { ReachProps } from '../aws/index.js';
import type { Custody } from '../custody.js';
import { QuoratePreflight } from '../l1/index.js';
import type { MachineRequest } from '../machines/props.js';
import type { Site } from '../machines/stock.js';
import { pinned, takenAddresses } from '../pinned.js';
import type { Placement, PlacementRequest, Platform } from '../placement.js';
import { type Access, namedCustody, sealsOf } from '../self-managed.js';
import { assertDays } from '../storage-days.js';
import type { CloudPlatformProps } from './props.js';

type Disk = NonNullable<ConstructorParameters<typeof QuoratePreflight>[2]['disk']>;

const UNIQUE_NAME = /^(?=.{3,22}$)[a-z][a-z0-9]*(-[a-z0-9]+)*$/;

/**
 * Ports that a cloud's firewall opens, by who connects. The packet filter of each machine has the same.
 * @internal
 */
export const OPEN_PORTS: Readonly<Record<keyof Access, readonly number[]>> = {
  operators: [22, PORTS.api, PORTS.probe, PORTS.named, PORTS.redirected],
  members: [PORTS.api, PORTS.cluster, PORTS.probe, PORTS.redirected, PORTS.peers],
  balancers: [PORTS.api, PORTS.probe, PORTS.named, PORTS.redirected],
};

/** What the platforms of Azure and Google Cloud have in common: stock machines in a private subnet. */
export abstract class CloudPlatform implements Platform {
  abstract readonly ownSeal: 'azurekeyvault' | 'gcpckms';
  readonly imageForm = 'stock';
  /** @internal */
  readonly imageRecipe = STOCK_RECIPE;
  readonly architecture: 'amd64' | 'arm64';
  /** @internal */
  readonly baseControl: 'none' | 'release';
  /** @internal */
  protected readonly cidr: string;
  /** @internal */
  protected readonly access: Access;
  readonly #uniqueName: string | undefined;

  protected constructor(
    props: CloudPlatformProps & {
      readonly subnet?: unknown;
      readonly reach?: readonly ReachProps[];
      readonly image?: string;
    },
    readonly zones: readonly string[],
  ) {
    const {
      cidr = '10.20.0.0/24',
      operators,
      clients = [cidr],
      peers = [],
      reach = [],
      subnet,
      diskSize,
      uniqueName,
    } = props;
    if (!Array.isArray(zones) || zones.length === 0) throw new Error('A platform has 1 or more zones, received none');
    if ((subnet === undefined) === (peers.length === 0)) {
      throw new Error(
        `No machine has a public address, so operators need a route to them: expected either peers (your networks, to which a new one is connected) or subnet (one of yours), received ${subnet ? 'both' : 'none'}`,
      );
    }
    if (subnet !== undefined && props.cidr === undefined)
      throw new Error("Specify the range of your subnet, for example cidr: '10.1.4.0/24'");
    for (const [name, networks] of Object.entries({ operators, clients, cidr: [cidr] })) assertNetworks(name, networks);
    for (const { network, port } of reach) {
      assertNetworks('reach', [network]);
      if (!tcpPort.safeParse(port).success)
        throw new Error(`reach expects a port from 1 to 65535, received ${port} of ${network}`);
    }
    if (Number(cidr.split('/')[1]) > 27)
      throw new Error(`An upgrade needs addresses for twice the machines: cidr is /27 or wider, received ${cidr}`);
    if (diskSize !== undefined && (!Number.isInteger(diskSize) || diskSize < 30))
      throw new Error(`diskSize is a whole number of GiB, 30 or more, received ${diskSize}`);
    assertDays(props);
    if (uniqueName !== undefined && !UNIQUE_NAME.test(uniqueName)) {
      throw new Error(
        `A uniqueName has 3 to 22 lower-case letters, digits and single dashes, and begins with a letter; received '${uniqueName}'`,
      );
    }
    this.architecture = architectureNamed(props.architecture ?? USUAL_ARCHITECTURE);
    this.baseControl = props.image ? 'none' : 'release';
    this.cidr = cidr;
    this.access = { operators, members: [cidr], balancers: clients };
    this.#uniqueName = uniqueName;
  }

  custodyOf(asked: Custody | undefined): Custody {
    return namedCustody(asked);
  }

  /** @internal */
  abstract place(scope: Construct, request: PlacementRequest): Placement;

  /**
   * @param where tells this environment from all others of its name in the world
   * @internal
   */
  protected uniqueName(environment: string, where: readonly string[]): string {
    const checksum = hexSha256(JSON.stringify([environment, where]));
    // Google forbids its own name in that of a bucket.
    const beginning = environment.slice(0, 13).replaceAll(/go+g/g, 'g');
    return this.#uniqueName ?? `${beginning}-${checksum.slice(0, 8)}`.replaceAll(/-+/g, '-');
  }

  /**
   * Everything else depends on it, so that nothing is created in an account that has no room.
   * @internal
   */
  protected preflight(
    scope: Construct,
    { environment, image, slots }: PlacementRequest,
    about: { site: Site; instanceType: string; names: Record<string, string>; disk?: Disk },
  ): TerraformResource {
    const request = {
      ...about,
      environment,
      region: about.site.region ?? '',
      image: image.digest,
      slots: [...slots],
      zones: [...this.zones],
    };
    const unused = { subnetIds: [], ownNetwork: false, interfaces: 0 };
    return pinned(
      new QuoratePreflight(scope, 'preflight', {
        ...request,
        ...unused,
        takenAddresses: Lazy.listValue({ produce: () => takenAddresses(scope) }),
        ...(image.architecture && { architecture: image.architecture }),
      }),
      'preflight',
    );
  }
}

/**
 * The seal that the stack names; undefined for the platform's own key.
 * @throws Error for a migration
 * @internal
 */
export function namedSeal(request: PlacementRequest): Placement['seal'] | undefined {
  const { seal } = request;
  if (seal?.former === undefined) return seal && sealsOf(request).seal;
  throw new Error(
    `In a cloud a cluster cannot be moved to another seal yet, received ${seal.type} after ${seal.former.type}`,
  );
}

/**
 * The step of a set-up that waits for the engine's role on the platform's own key. It trusts the CAs that engines do.
 * @internal
 */
export function awaitingKey(key: string): ProvisioningStep {
  const agent = `${MACHINE_PROGRAM}/bin/node ${MACHINE_PROGRAM}/${AGENT_PROGRAM}`;
  return {
    name: 'wait for its role on the seal key, which can take 10 minutes when it is new',
    script: `NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt ${agent} await-key ${quotedWord(key)}`,
  };
}

/**
 * By these, preflight and Prometheus find a machine.
 * @internal
 */
export function labelsOf(
  { environment, image }: PlacementRequest,
  { name, zone }: MachineRequest,
): Record<string, string> {
  return {
    [LABELS.environment]: environment,
    [LABELS.name]: name,
    [LABELS.zone]: zone,
    [LABELS.image]: imageLabel(image.digest),
  };
}

/** @throws Error unless there are networks, and none is the whole internet */
function assertNetworks(name: string, networks: unknown): void {
  const network = z.cidrv4().refine((cidr) => Number(cidr.split('/')[1]) >= 8);
  if (z.array(network).min(1).safeParse(networks).success) return;
  throw new Error(`${name} takes networks like 10.1.0.0/16, /8 at the widest, received ${JSON.stringify(networks)}`);
}
