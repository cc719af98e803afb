import { TerraformLocal, type TerraformResource, Token } from 'cdktf';
import type { Construct } from 'constructs';
import { STOCK_RECIPE } from '../../platforms/machines/recipe.js';
import {
  type ClientTls,
  hasPortBlock,
  hasSecondary,
  ipOf,
  isSecondary,
  type LoopbackListener,
  loopbackListener,
  NSPAWN_PACKAGE,
  USUAL_ARCHITECTURE,
} from '../../schema/index.js';
import { architectureNamed } from '../architecture.js';
import { checked } from '../checked.js';
import type { Custody } from '../custody.js';
import type { Entry } from '../entry.js';
import { QuorateHostedMachine, QuorateImage, type QuorateMember, QuorateOperator, QuorateSlots } from '../l1/index.js';
import { enrolments, REPLACED } from '../members.js';
import { pinned } from '../pinned.js';
import type { Placement, PlacementRequest, Platform } from '../placement.js';
import { type Access, accessOf, namedCustody, sealsOf } from '../self-managed.js';
import { assertAdmitted, assertServicesFit, type CheckedHost, checkedHosts } from './checks.js';
import type { HostProps, HostsPlatformProps } from './props.js';
import { auditFilesOf, listenersOn } from './server-files.js';
import { assertApart, declareSetUp, type SetUpProps } from './set-up.js';

/** Terraform expression for the hosts, in the stack's order. `quorate doctor` reads this local value. */
const LISTED = 'local.quorate_hosts';
const ADDRESSES = 'address = h.address, node_addresses = h.node_addresses';

/** A cluster on existing servers. Each runs one node: as services on its own address, or in a container with another. */
export class HostsPlatform implements Platform {
  readonly ownSeal = 'peers';
  readonly imageForm: 'machine' | 'stock';
  /** @internal */
  readonly imageRecipe: string | undefined;
  /** @internal */
  readonly placesNonVoters = true;
  readonly zones: readonly string[];
  readonly architecture: 'amd64' | 'arm64';
  /** @internal */
  readonly imagePackages: readonly string[];
  readonly #hosts: readonly CheckedHost[];
  readonly #entry: Entry | undefined;
  /** Whether the nodes run as services on their servers' own addresses. */
  readonly #isServices: boolean;
  readonly #access: Access;
  readonly #setUp: SetUpProps;
  readonly #auditFiles: readonly string[];
  readonly #loopbackListener: LoopbackListener | undefined;

  /** @throws Error when a property is wrong, with what to write instead */
  constructor(hosts: readonly HostProps[], props: HostsPlatformProps = {}) {
    this.#entry = props.entry;
    this.#hosts = checkedHosts(hosts, props.entry);
    this.#isServices = this.#hosts.some(({ nodeAddresses }) => nodeAddresses.some(hasPortBlock));
    this.zones = this.#hosts.map(({ zone }) => zone);
    this.architecture = architectureNamed(props.architecture ?? USUAL_ARCHITECTURE);
    this.imageForm = this.#isServices ? 'stock' : 'machine';
    this.imageRecipe = this.#isServices ? STOCK_RECIPE : undefined;
    this.imagePackages = this.#isServices ? [] : [NSPAWN_PACKAGE, ...(props.entry?.packages ?? [])];
    this.#access = accessOf(props, this.#isServices);
    if (!this.#isServices) assertAdmitted(this.#hosts, this.#access.members);
    this.#auditFiles = auditFilesOf(props.auditFiles);
    if (!this.#isServices && this.#auditFiles.length > 0) {
      throw new Error("auditFiles needs hosts without nodeAddresses: a container does not see its server's files");
    }
    this.#loopbackListener = checked('loopbackListener', loopbackListener.optional(), props.loopbackListener);
    if (!this.#isServices && this.#loopbackListener) {
      throw new Error('loopbackListener needs hosts without nodeAddresses: a container has its own loopback address');
    }
    this.#setUp = { operationsHost: props.operationsHost, backupServer: props.backupServer };
    if (!this.#isServices && props.operationsHost) {
      throw new Error('operationsHost needs hosts without nodeAddresses: use `quorate heal --install` for containers');
    }
    assertApart(this.#setUp, this.#hosts);
  }

  custodyOf(asked: Custody | undefined): Custody {
    return namedCustody(asked);
  }

  /** @internal */
  get baseControl(): 'none' | 'release' {
    return this.#isServices ? 'none' : 'release';
  }

  /** @internal */
  place(scope: Construct, request: PlacementRequest): Placement {
    const { environment, slots } = request;
    const nonVoterZones = slots.filter(isSecondary).map((slot) => request.zones[slot]);
    const hosts = this.#hosts.map((host) => ({ ...host, follower: nonVoterZones.includes(host.zone) }));
    if (hasSecondary(slots)) assertBothSitesFit(hosts, slots);
    else assertFit(hosts, slots);
    if (this.#isServices) assertServicesFit(request);
    const bySlot = slotted(scope, request, hosts);
    const clientTls = this.#clientTls(request, lowestHost(hosts));
    const image = pinned(new QuorateImage(scope, 'image', { ...request.image, environment, onDemand: true }), 'image');
    const operator = pinned(
      new QuorateOperator(scope, 'operator', {
        environment,
        site: { type: 'hosts', ...(this.#isServices && { services: true }) },
      }),
      'operator',
    );
    const { storage, dependsOn } = declareSetUp(scope, request, this.#setUp, hosts);
    const members = this.#machines(scope, { ...request, clientTls }, bySlot, [image, operator, ...dependsOn]);
    return {
      address: this.#entry?.address ?? addressOf(lowestHost(hosts)),
      clientTls,
      hasNoBalancer: this.#entry === undefined,
      hosts: Token.asAny(`\${{ for slot, h in ${bySlot} : slot => { ${ADDRESSES} } }}`),
      ...sealsOf(request),
      storage,
      dependsOn: [members],
    };
  }

  #clientTls({ certificate, names, port }: PlacementRequest, first: PlacedHost | undefined): ClientTls | undefined {
    if (!this.#isServices || !certificate?.listener) return undefined;
    const at = certificate.listener.api_address ?? names[0] ?? this.#entry?.address ?? first?.props.apiAddress ?? null;
    const url = at === null || at.includes('://') ? at : `https://${at}:${port}`;
    return { url, names: [...names], roots: certificate.roots ?? null };
  }

  /** One machine and one enrollment per slot, each a block with `for_each`. Returns that of the enrolments. */
  #machines(
    scope: Construct,
    request: PlacementRequest & Pick<Placement, 'clientTls'>,
    bySlot: string,
    dependsOn: TerraformResource[],
  ): QuorateMember {
    const { environment, image, port, isNamed, clientTls } = request;
    const services = {
      port,
      named: isNamed,
      audit_files: this.#auditFiles.length > 0 ? this.#auditFiles : undefined,
      loopback_listener: this.#loopbackListener,
    };
    const endpoint = this.#isServices ? { services } : this.#entry?.seedFor({ port, isNamed });
    const machines = new QuorateHostedMachine(scope, 'machines', {
      environment,
      slot: '${each.key}',
      zone: '${each.value.zone}',
      host: '${each.value.address}',
      login: { user: '', port: 0 },
      nodeAddresses: [],
      gateway: '${try(each.value.gateway, null)}',
      image: image.digest,
      ...(image.architecture && { architecture: image.architecture }),
      bake: '${jsonencode(quorate_image.image)}',
      seed: JSON.stringify({ ...endpoint, access: this.#access }),
      ...(clientTls && { clientTls }),
      dependsOn,
      ...REPLACED,
    });
    pinned(machines, 'machines').addOverride('for_each', `\${${bySlot}}`);
    for (const name of ['login', 'node_addresses', ...(clientTls ? ['listener'] : [])])
      machines.addOverride(name, `\${each.value.${name}}`);

    const own = (attribute: string) => `\${quorate_hosted_machine.machines[each.key].${attribute}}`;
    const members = enrolments(scope, request, this.#entry?.address, own);
    members.addOverride('for_each', '${quorate_hosted_machine.machines}');
    return members;
  }
}

/** A host, and whether it is in one of `followers.zones`. */
type PlacedHost = CheckedHost & { readonly follower: boolean };

const addressOf = (host: PlacedHost | undefined) => ipOf(host?.nodeAddresses[0] ?? '');

/** A host that does not depend on the order of the list. Non-voters get no traffic. */
function lowestHost(hosts: readonly PlacedHost[]): PlacedHost | undefined {
  const voters = hosts.filter(({ follower }) => !follower);
  const serving = voters.length > 0 ? voters : hosts;
  return serving.toSorted((a, b) => addressOf(a).localeCompare(addressOf(b), 'en', { numeric: true }))[0];
}

/**
 * Declares the hosts and the resource that gives them their slots: only Terraform's state knows which host has which.
 * Returns the Terraform expression for the hosts by slot.
 */
function slotted(
  scope: Construct,
  { environment, certificate }: PlacementRequest,
  hosts: readonly PlacedHost[],
): string {
  const declared = hosts.map(({ props }) => props);
  const listeners = listenersOn(declared, certificate?.listener);
  const listed = hosts.map(({ address, zone, nodeAddresses, gateway, follower, props, ...given }, index) => {
    // cdktf cannot write null into the HCL of a local value.
    const login = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== null));
    const listener = listeners[index];
    return { address, zone, node_addresses: nodeAddresses, gateway, follower, login, ...(listener && { listener }) };
  });
  pinned(new TerraformLocal(scope, 'hosts', listed), 'quorate_hosts');
  const slots = new QuorateSlots(scope, 'slots', {
    environment,
    hosts: Token.asAny(`\${[for h in ${LISTED} : { ${ADDRESSES}, follower = h.follower }]}`),
    // A plan with -refresh-only creates nothing. In a state from before this resource, a count makes it an empty list
    // there; without one it would be unknown, which `for_each` rejects.
    count: 1,
  });
  pinned(slots, 'hosts');
  return `{ for h in ${LISTED} : quorate_slots.hosts[0].by_address[h.address] => h if length(quorate_slots.hosts) > 0 }`;
}

/** @throws Error unless there is one host per node, and the nodes can be replaced */
function assertFit(hosts: readonly PlacedHost[], slots: readonly string[]): void {
  const { length } = hosts;
  if (slots.length !== length) {
    throw new Error(
      `Every host runs one node, and the stack has ${length} hosts for ${slots.length} nodes: list 1, 3, 5 or 7 hosts, and set \`nodes\` to their number`,
    );
  }
  if (length === 1 && hosts[0]?.nodeAddresses.length === 1) {
    throw new Error('A single node with a single address could never be replaced: give its host two nodeAddresses');
  }
}

/** @throws Error unless the zones of the non-voters have one host per non-voter, and all others one per voter */
function assertBothSitesFit(hosts: readonly PlacedHost[], slots: readonly string[]): void {
  const single = hosts.find(({ nodeAddresses }) => nodeAddresses.length === 1);
  if (single) throw new Error(`With followers every host needs two nodeAddresses, and ${single.address} has one`);
  for (const isSecond of [false, true]) {
    const nodes = slots.filter((slot) => isSecondary(slot) === isSecond).length;
    const { length } = hosts.filter(({ follower }) => follower === isSecond);
    if (length === nodes) continue;
    throw new Error(
      `Every host runs one node, and the stack has ${length} hosts ${isSecond ? 'in' : 'outside of'} followers.zones for ${nodes} ${isSecond ? 'followers' : 'voters'}: give each host its \`zone\``,
    );
  }
}
