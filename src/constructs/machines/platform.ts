import type { Construct } from 'constructs';
import { STOCK_RECIPE } from '../../platforms/machines/recipe.js';
import { USUAL_ARCHITECTURE } from '../../schema/index.js';
import { architectureNamed } from '../architecture.js';
import type { Custody } from '../custody.js';
import { Entry } from '../entry.js';
import type { Placement, PlacementRequest, Platform } from '../placement.js';
import { type Access, accessOf, namedCustody, sealsOf } from '../self-managed.js';
import type { MachinesPlatformProps } from './props.js';
import { stockMachines } from './stock.js';

/** A cluster on servers that any Terraform provider creates from a stock system. */
export class MachinesPlatform implements Platform {
  readonly ownSeal = 'peers';
  readonly imageForm = 'stock';
  /** @internal */
  readonly baseControl = 'updates';
  /** @internal */
  readonly imageRecipe = STOCK_RECIPE;
  /** @internal */
  readonly placesNonVoters = true;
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
    const { entry, stateCommand, consoleCommand, machine } = this.props;
    stockMachines(scope, request, {
      site: { type: 'machines', stateCommand, consoleCommand },
      address: entry.address,
      identity: { ...entry.seedFor(request), access: this.#access },
      packages: entry.packages,
      machine: (own, asked) => machine(own, asked),
    });
    return { address: entry.address, ...sealsOf(request), storage: request.snapshots?.storage ?? null, dependsOn: [] };
  }
}
