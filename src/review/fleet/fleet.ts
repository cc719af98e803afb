import { type PlanDocument, type ResourceChange, resourcesIn } from '../plan/format.js';
import { field, stringField } from '../value/json.js';
import { type FleetCluster, fleetCluster } from './cluster.js';
import { type FleetItem, fleetItem } from './item.js';
import { type FleetMachine, fleetMachine, isMachine } from './machine.js';
import { canBePart, type FleetPart, fleetPart } from './parts.js';

/** Everything that belongs to one environment's cluster. */
export interface Fleet {
  readonly environment: string | null;
  readonly clusters: readonly FleetCluster[];
  readonly machines: readonly FleetMachine[];
  readonly parts: readonly FleetPart[];
}

/** The clusters that a plan touches, or knows of from the prior state. */
export function fleetsOf(plan: PlanDocument): Fleet[] {
  const items = [
    ...(plan.resource_changes ?? []).filter((raw) => canBelong(raw) && !isGone(raw)).map((raw) => fleetItem(raw)),
    ...resourcesOutside(plan)
      .filter(canBelong)
      .map((raw) => fleetItem(raw, true)),
  ];
  const clusters = items.map(fleetCluster).filter((item) => item !== undefined);
  const machines = items.map(fleetMachine).filter((item) => item !== undefined);
  const parts = items.map(fleetPart).filter((item) => item !== undefined);
  const names = [...new Set([...clusters, ...machines].map(({ environment }) => environment))];
  const known = names.filter((name) => name !== null).sort();
  // If there is only one environment, objects whose environment is not known yet belong to it.
  const only = known.length === 1 ? (known[0] ?? null) : null;
  const environments: (string | null)[] = names.includes(null) && only === null ? [...known, null] : known;
  return environments.map((environment) => {
    const mine = <F extends FleetItem>(list: readonly F[]) =>
      list.filter((item) => (item.environment ?? only) === environment);
    return { environment, clusters: mine(clusters), machines: mine(machines), parts: mine(parts) };
  });
}

/** Rules out most objects of a large plan before anything else is read from them. */
function canBelong(raw: ResourceChange): boolean {
  return raw.mode !== 'data' && (raw.type === 'quorate_cluster' || canBePart(raw.type) || isMachine(raw));
}

/** Terraform plans no action for a deposed object that its refresh did not find. */
function isGone({ deposed, change }: ResourceChange): boolean {
  return deposed != null && change.actions.join() === 'no-op';
}

/** Types that are looked up in the prior state when the plan leaves them out. */
const INTERESTING = /^quorate_|^aws_(?:instance|lb|alb)|^azurerm_linux_virtual_machine$|^google_compute_instance$/;

/**
 * Objects of the prior state that the plan does not list, as unchanged objects.
 *
 * A plan made with `-target` lists only the targets; the rest of the cluster still exists.
 */
function resourcesOutside(plan: PlanDocument): ResourceChange[] {
  const listed = new Set((plan.resource_changes ?? []).map(({ address }) => address));
  for (const { previous_address } of plan.resource_changes ?? []) if (previous_address) listed.add(previous_address);
  return resourcesIn(field(plan.prior_state, 'values'))
    .flatMap((resource) => unchanged(resource) ?? [])
    .filter(({ type, address }) => INTERESTING.test(type) && !listed.has(address));
}

function unchanged(resource: unknown): ResourceChange | undefined {
  const [address, type] = [stringField(resource, 'address'), stringField(resource, 'type')];
  if (address === undefined || type === undefined) return undefined;
  const values = field(resource, 'values');
  const index = field(resource, 'index');
  return {
    address,
    type,
    mode: stringField(resource, 'mode'),
    index: typeof index === 'string' || typeof index === 'number' ? index : undefined,
    deposed: stringField(resource, 'deposed_key'),
    change: {
      actions: ['no-op'],
      before: values,
      after: values,
      after_unknown: {},
      before_sensitive: field(resource, 'sensitive_values'),
      after_sensitive: field(resource, 'sensitive_values'),
    },
  };
}
