import { Fn, Lazy, TerraformLocal, TerraformResource } from 'cdktf';
import { Construct } from 'constructs';
import { STOCK_RECIPE } from '../../platforms/machines/recipe.js';
import { USUAL_ARCHITECTURE } from '../../schema/index.js';
import { architectureNamed } from '../architecture.js';
import type { Custody } from '../custody.js';
import { Entry } from '../entry.js';
import { QuorateGeneration, QuorateImage, QuorateOperator, QuorateStockMachine } from '../l1/index.js';
import { enrolments, MEMBERS, REPLACED } from '../members.js';
import { type Access, accessOf, namedCustody, sealsOf } from '../own-place.js';
import { pinned } from '../pinned.js';
import type { Placement, PlacementRequest, Platform } from '../placement.js';
import type { MachinesPlatformProps } from './props.js';
import { addressOf, argumentsOf, replacedWith, resourcesIn } from './replaced.js';

/** A cluster on servers that any Terraform provider creates from a stock system. */
export class MachinesPlatform implements Platform {
  readonly ownSeal = 'peers';
  readonly imageForm = 'stock';
  /** @internal */
  readonly imageRecipe = STOCK_RECIPE;
  /** @internal */
  readonly placesFollowers = true;
  readonly architecture: 'amd64' | 'arm64';
  readonly zones: readonly string[];
  readonly #access: Access;

  constructor(private readonly props: MachinesPlatformProps) {
    const { zones, machine, entry } = props;
    if (!Array.isArray(zones) || zones.length === 0) {
      throw new Error(
        "A platform has 1 or more zones, for example zones: ['rack-1', 'rack-2', 'rack-3']; received none",
      );
    }
    if (typeof machine !== 'function') {
      throw new Error('Platform.machines needs machine: (scope, { name, zone, userData }) => ({ resource, address })');
    }
    if (!(entry instanceof Entry)) {
      throw new Error(
        "Platform.machines needs to know how clients reach it, for example entry: Entry.at('vault.example.com')",
      );
    }
    this.#access = accessOf(props);
    this.zones = zones;
    this.architecture = architectureNamed(props.architecture ?? USUAL_ARCHITECTURE);
  }

  custodyOf(asked: Custody | undefined): Custody {
    return namedCustody(asked);
  }

  /** @internal */
  place(scope: Construct, request: PlacementRequest): Placement {
    const { environment, image } = request;
    const { entry, stateCommand, consoleCommand } = this.props;
    if (image.base) {
      throw new Error(
        "Platform.machines sets up the system that the provider boots: expected no image.base. Name your own image in the server's resource",
      );
    }
    const site = { type: 'machines', stateCommand, consoleCommand } as const;
    const needs = [
      pinned(new QuorateOperator(scope, 'operator', { environment, site }), 'operator'),
      pinned(new QuorateImage(scope, 'image', { ...image, environment }), 'image'),
    ];
    const machines = request.slots.map((slot) => [slot, this.#machine(scope, request, slot, needs)] as const);
    const own = (name: string) => `\${each.value.${name}}`;
    const members = enrolments(scope, request, entry.address, own);
    const bySlot = machines.map(([slot, machine]) => [slot, `\${${addressOf(machine)}}`]);
    members.addOverride('for_each', Object.fromEntries(bySlot));
    return {
      address: entry.address,
      members: MEMBERS,
      ...sealsOf(request),
      storage: request.snapshots?.storage ?? null,
      dependsOn: [],
    };
  }

  /** Each slot has resources of its own, so that a server that cannot be created holds up no other. */
  #machine(parent: Construct, request: PlacementRequest, slot: string, dependsOn: TerraformResource[]) {
    const { environment, image } = request;
    const { entry } = this.props;
    const zone = request.zones[slot] ?? '';
    const scope = new Construct(parent, slot);
    const identity = Fn.jsonencode({ ...entry.seedFor(request), access: this.#access });
    const settings = new TerraformLocal(parent, `settings-${slot}`, {
      identity,
      packages: entry.packages,
      resources: argumentsOf(scope, () => generation),
    });
    const about = { environment, slot, zone, image: image.digest };
    const generation: QuorateGeneration = new QuorateGeneration(parent, `generation-${slot}`, {
      ...about,
      settings: Fn.sha256(Fn.jsonencode(pinned(settings, `quorate_machine_${slot}`).expression)),
      resources: Lazy.anyValue({ produce: () => [...new Set([resource, ...resourcesIn(scope)])].map(addressOf) }),
      dependsOn,
      ...REPLACED,
    });
    const { name, userData } = pinned(generation, slot);
    const answer = this.props.machine(scope, { slot, zone, name, userData });
    const resource = serverOf(answer, scope);
    replacedWith(scope, generation);
    const machine = new QuorateStockMachine(parent, `machine-${slot}`, {
      ...about,
      generation: generation.id,
      serverId: answer.id ?? resource.getStringAttribute('id'),
      address: answer.address,
      ...(image.architecture && { architecture: image.architecture }),
      identity,
      ...(entry.packages.length > 0 && { packages: [...entry.packages] }),
      ...(image.provision && { provision: image.provision }),
      dependsOn: resourcesIn(scope),
      lifecycle: { createBeforeDestroy: true, ignoreChanges: ['address'] },
    });
    return pinned(machine, slot);
  }
}

function serverOf(
  answer: ReturnType<MachinesPlatformProps['machine']> | undefined,
  scope: Construct,
): TerraformResource {
  if (!answer || !TerraformResource.isTerraformResource(answer.resource) || typeof answer.address !== 'string') {
    throw new Error(
      'The callback `machine` returns the server and its address: return { resource: vm, address: vm.ipv4Address }',
    );
  }
  if (resourcesIn(scope).includes(answer.resource)) return answer.resource;
  throw new Error(
    `${answer.resource.node.path} is not in the scope that the callback \`machine\` was given: write new Server(scope, 'vm', …)`,
  );
}
