import type { TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import { hasSecondPlace, isInSecondPlace, NSPAWN_PACKAGE, USUAL_ARCHITECTURE } from '../../schema/index.js';
import { architectureNamed } from '../architecture.js';
import type { Custody } from '../custody.js';
import { Entry } from '../entry.js';
import { QuorateHostedMachine, QuorateImage, type QuorateMember, QuorateOperator } from '../l1/index.js';
import { enrolments, MEMBERS, REPLACED } from '../members.js';
import { type Access, accessOf, namedCustody, sealsOf } from '../own-place.js';
import { pinned } from '../pinned.js';
import type { Placement, PlacementRequest, Platform } from '../placement.js';
import { assertAdmitted, type CheckedHost, checkedHosts } from './checks.js';
import type { HostProps, HostsPlatformProps } from './props.js';

/** A cluster on servers that exist already. Each has one node, as a systemd-nspawn machine with an address of its own. */
export class HostsPlatform implements Platform {
  readonly ownSeal = 'peers';
  readonly imageForm = 'machine';
  /** @internal */
  readonly placesFollowers = true;
  readonly zones: readonly string[];
  readonly architecture: 'amd64' | 'arm64';
  /** @internal */
  readonly imagePackages: readonly string[];
  readonly #hosts: readonly CheckedHost[];
  readonly #entry: Entry;
  readonly #access: Access;

  /** @throws Error when a property is wrong, with what to write instead */
  constructor(hosts: readonly HostProps[], props: HostsPlatformProps) {
    if (!(props?.entry instanceof Entry)) {
      throw new Error(
        "Platform.hosts needs an entry for clients, for example { entry: Entry.at('vault.example.com') }",
      );
    }
    this.#entry = props.entry;
    this.#hosts = checkedHosts(hosts, props.entry);
    this.zones = this.#hosts.map(({ zone }) => zone);
    this.architecture = architectureNamed(props.architecture ?? USUAL_ARCHITECTURE);
    this.imagePackages = [NSPAWN_PACKAGE, ...props.entry.packages];
    this.#access = accessOf(props);
    assertAdmitted(this.#hosts, this.#access.members);
  }

  custodyOf(asked: Custody | undefined): Custody {
    return namedCustody(asked);
  }

  /** @internal */
  place(scope: Construct, request: PlacementRequest): Placement {
    const { environment, slots } = request;
    const hosts = hasSecondPlace(slots) ? this.#hostsOfBothPlaces(request) : this.#hostsOf(slots);
    const image = pinned(new QuorateImage(scope, 'image', { ...request.image, environment }), 'image');
    const operator = pinned(
      new QuorateOperator(scope, 'operator', { environment, site: { type: 'hosts' } }),
      'operator',
    );
    const members = this.#machines(scope, request, hosts, [image, operator]);
    return {
      address: this.#entry.address,
      members: MEMBERS,
      hosts: Object.fromEntries(hosts.map(([slot, { address, nodeAddresses }]) => [slot, { address, nodeAddresses }])),
      ...sealsOf(request),
      storage: request.snapshots?.storage ?? null,
      dependsOn: [members],
    };
  }

  #hostsOf(slots: readonly string[]): readonly (readonly [slot: string, host: CheckedHost])[] {
    const { length } = this.#hosts;
    if (slots.length !== length) {
      throw new Error(
        `Every host runs one node, and the stack has ${length} hosts for ${slots.length} nodes: name 1, 3, 5 or 7 hosts, and set \`nodes\` to their number`,
      );
    }
    if (length === 1 && this.#hosts[0]?.nodeAddresses.length === 1) {
      throw new Error('A single node with a single address could never be replaced: give its host two nodeAddresses');
    }
    return this.#hosts.map((host, index) => [slots[index] ?? '', host]);
  }

  /** The hosts in the zones of the followers get their slots, and all others those of the voters. */
  #hostsOfBothPlaces({ slots, zones }: PlacementRequest): readonly (readonly [slot: string, host: CheckedHost])[] {
    const single = this.#hosts.find(({ nodeAddresses }) => nodeAddresses.length === 1);
    if (single) throw new Error(`With followers every host needs two nodeAddresses, and ${single.address} has one`);
    const second = slots.filter(isInSecondPlace).map((slot) => zones[slot]);
    return [false, true].flatMap((isSecond) => {
      const own = slots.filter((slot) => isInSecondPlace(slot) === isSecond);
      const hosts = this.#hosts.filter(({ zone }) => second.includes(zone) === isSecond);
      if (hosts.length === own.length) return hosts.map((host, index) => [own[index] ?? '', host] as const);
      throw new Error(
        `Every host runs one node, and the stack has ${hosts.length} hosts ${isSecond ? 'in' : 'outside of'} followers.zones for ${own.length} ${isSecond ? 'followers' : 'voters'}: give each host its \`zone\``,
      );
    });
  }

  /** One machine and one enrolment per slot, each a block with `for_each`. Returns that of the enrolments. */
  #machines(
    scope: Construct,
    request: PlacementRequest,
    hosts: readonly (readonly [slot: string, host: CheckedHost])[],
    dependsOn: TerraformResource[],
  ): QuorateMember {
    const { environment, image, port, isNamed } = request;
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
      seed: JSON.stringify({ ...this.#entry.seedFor({ port, isNamed }), access: this.#access }),
      dependsOn,
      ...REPLACED,
    });
    const values = hosts.map(([slot, { address, zone, nodeAddresses, gateway, ...login }]) => [
      slot,
      { address, zone, node_addresses: nodeAddresses, gateway, login },
    ]);
    pinned(machines, 'machines').addOverride('for_each', Object.fromEntries(values));
    for (const name of ['login', 'node_addresses']) machines.addOverride(name, `\${each.value.${name}}`);

    const own = (attribute: string) => `\${quorate_hosted_machine.machines[each.key].${attribute}}`;
    const members = enrolments(scope, request, this.#entry.address, own);
    members.addOverride('for_each', '${quorate_hosted_machine.machines}');
    return members;
  }
}
