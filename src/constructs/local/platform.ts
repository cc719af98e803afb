import type { Construct } from 'constructs';
import { releaseOfFile, systemFor } from '../../engine/index.js';
import { machineLimits, ownArchitecture, PORTS, USUAL_ARCHITECTURE } from '../../schema/index.js';
import { architectureNamed } from '../architecture.js';
import { Custody } from '../custody.js';
import { QuorateAttachment, QuorateImage, QuorateLoadBalancer, QuorateMachine, QuorateSeal } from '../l1/index.js';
import { enrolments, REPLACED } from '../members.js';
import { pinned } from '../pinned.js';
import type { Placement, PlacementRequest, Platform } from '../placement.js';
import { Seal } from '../seal.js';

/** Properties of the local platform. */
export interface LocalPlatformProps {
  /**
   * Number of zones over which the slots are spread. On this platform zones are only labels.
   * @default 3
   */
  readonly zones?: number;
  /**
   * Loopback address of the load balancer.
   * @default an address derived from the environment's name, and from the project's path if another project uses that
   * one; on macOS 127.0.0.1
   */
  readonly balancerAddress?: string;
  /**
   * Kind of machines. `process`: agent and engine run as processes, on their own loopback addresses, or on macOS
   * on their own ports of 127.0.0.1. `nspawn`: systemd-nspawn containers, booted from a baked image. That needs Linux,
   * root and some Debian packages, which `quorate doctor` lists.
   * @default 'process'
   */
  readonly machines?: 'process' | 'nspawn';
  /**
   * Processor architecture of the machines. Another one than this host's needs an emulator, and is for
   * tests only. A change replaces the machines.
   * @default that of this host if it can run the machines, else 'amd64'
   */
  readonly architecture?: 'amd64' | 'arm64';
  /**
   * Resources of each container: at least 256 MiB of memory and 0.1 processors. A change replaces the machines.
   * @default 1024 MiB and one processor
   */
  readonly limits?: { readonly memory: number; readonly cpus: number };
}

/** A cluster on this host. Machines, load balancer and seal server are resources of Quorate's own provider. */
export class LocalPlatform implements Platform {
  readonly ownSeal = 'transit';
  /** @internal */
  readonly placesNonVoters = true;
  readonly zones: readonly string[];
  readonly imageForm: 'process' | 'machine';
  readonly architecture: 'amd64' | 'arm64';
  readonly #balancerAddress: string | undefined;
  readonly #limits: LocalPlatformProps['limits'];

  /** @param zoneNames names of the zones, if they are not `zone-1`, `zone-2` … */
  constructor(
    { zones = 3, balancerAddress, machines, architecture, limits }: LocalPlatformProps,
    zoneNames?: readonly string[],
  ) {
    if (!Number.isInteger(zones) || zones < 1) throw new Error(`A platform has 1 or more zones, received ${zones}`);
    this.zones = zoneNames ?? Array.from({ length: zones }, (_, index) => `zone-${index + 1}`);
    this.imageForm = machines === 'nspawn' ? 'machine' : 'process';
    const own = process.platform === systemFor(this.imageForm) ? ownArchitecture() : null;
    this.architecture = architectureNamed(architecture ?? own ?? USUAL_ARCHITECTURE);
    this.#balancerAddress = balancerAddress;
    this.#limits = limits && limitsFor(limits, this.imageForm);
  }

  /** Name of the zone in which the slot with this index is. */
  zoneOf(index: number): string {
    return this.zones[index % this.zones.length] ?? '';
  }

  custodyOf(asked: Custody | undefined): Custody {
    return asked ?? Custody.lab();
  }

  /** @internal */
  place(scope: Construct, request: PlacementRequest): Placement {
    const { environment } = request;
    if (systemFor(this.imageForm) === 'darwin') assertRunsOnMac(request);
    const image = pinned(new QuorateImage(scope, 'image', { ...request.image, environment }), 'image');
    const balancer = new QuorateLoadBalancer(scope, 'balancer', {
      environment,
      ...(this.#balancerAddress === undefined ? {} : { bindAddress: this.#balancerAddress }),
      // The default is left out, so that a running load balancer stays as it is.
      ...(request.port === PORTS.api ? {} : { port: request.port }),
      ...(request.isNamed && { named: true }),
    });
    const attachments = this.#machines(scope, request, pinned(balancer, 'balancer'), image);
    const stanza = (seal: Seal) => sealOf(scope, environment, seal, request.image.digest, image);
    return {
      address: balancer.address,
      seal: stanza(request.seal ?? Seal.transit()),
      formerSeal: request.seal?.former && stanza(request.seal.former),
      storage: request.snapshots?.storage ?? null,
      dependsOn: [attachments],
    };
  }

  /** One machine, one enrollment and one attachment per slot, each a block with `for_each`. Returns the attachments. */
  #machines(scope: Construct, request: PlacementRequest, balancer: QuorateLoadBalancer, image: QuorateImage) {
    const { environment } = request;
    const machines = new QuorateMachine(scope, 'machines', {
      environment,
      role: 'member',
      slot: '${each.key}',
      zone: '${each.value}',
      image: request.image.digest,
      ...(this.#limits && { limits: this.#limits }),
      dependsOn: [image],
      ...REPLACED,
    });
    pinned(machines, 'machines').addOverride('for_each', request.zones);
    const each = `${machines.terraformResourceType}.machines`;
    const own = (attribute: string) => `\${${each}[each.key].${attribute}}`;

    enrolments(scope, request, balancer.address, own).addOverride('for_each', `\${${each}}`);

    const attachments = new QuorateAttachment(scope, 'attachments', {
      environment,
      loadBalancerId: balancer.id,
      machineId: own('id'),
      address: own('address'),
      ...REPLACED,
    });
    pinned(attachments, 'attachments').addOverride('for_each', `\${${each}}`);
    return attachments;
  }
}

function assertRunsOnMac({ seal, image: { plugins } }: PlacementRequest): void {
  if ([seal, seal?.former].some((one) => one?.type === 'peers')) {
    throw new Error('Seal.peers() needs Linux to keep its key in memory: use another seal for a lab on macOS');
  }
  if (Array.isArray(plugins) && plugins.some(({ file }) => releaseOfFile(file) !== null)) {
    throw new Error('Released plugins are locked for Linux: give a lab on macOS their binaries with path and sha256');
  }
}

function limitsFor(limits: { readonly memory: number; readonly cpus: number }, form: LocalPlatform['imageForm']) {
  if (form === 'process') {
    throw new Error("Only nspawn machines have limits: expected machines: 'nspawn' with limits, received processes");
  }
  const { success } = machineLimits.safeParse(limits);
  if (success) return limits;
  throw new Error(
    `limits takes a whole number of MiB from 256 and processors from 0.1, received ${JSON.stringify(limits)}`,
  );
}

function sealOf(
  scope: Construct,
  environment: string,
  { type, options }: Seal,
  image: string,
  resource: QuorateImage,
): Placement['seal'] {
  if (type !== 'transit' || 'address' in options)
    return Object.keys(options).length === 0 ? { type } : { type, options };
  const seal = new QuorateSeal(scope, 'seal', { environment, kind: type, image, dependsOn: [resource] });
  const { address, keyName, mountPath } = pinned(seal, 'seal');
  return { type, address, keyName, mountPath };
}
