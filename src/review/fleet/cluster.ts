import * as z from 'zod';
import { isSecondary, membershipStep, spareVoters } from '../../schema/index.js';
import { field, isRecord, type JsonRecord, listField, stringField } from '../value/json.js';
import { anyMarked, markOf } from '../value/marks.js';
import type { FleetItem } from './item.js';

/** The membership of a cluster by slot; machine ids are missing where they are not known yet. */
export type Members = ReadonlyMap<
  string,
  { readonly machineId: string | undefined; readonly zone: string | undefined }
>;

/** What the plan says about the steps of the convergence. */
export type MembershipPlan =
  | { readonly state: 'known'; readonly steps: readonly z.infer<typeof membershipStep>[] }
  | { readonly state: 'unknown' }
  /** Nothing is planned for the cluster, or the provider does not plan steps. */
  | { readonly state: 'none' };

/** The resource that converges the membership. */
export interface FleetCluster extends FleetItem {
  readonly before: Members | null;
  readonly after: Members | null;
  /** Slots whose member was down when the state was refreshed. */
  readonly down: ReadonlySet<string>;
  readonly engineBefore: string | null;
  readonly engineAfter: string | null;
  readonly membershipPlan: MembershipPlan;
  /** The state was not refreshed: it still holds the membership plan of the last apply, which refreshing clears. */
  readonly stale: boolean;
}

export function fleetCluster(item: FleetItem): FleetCluster | undefined {
  const { raw } = item;
  if (raw.type !== 'quorate_cluster') return undefined;
  const { before, after, after_unknown: unknown } = raw.change;
  return {
    ...item,
    before: membersOf(before, undefined),
    after: item.action === 'destroy' ? null : membersOf(after, unknown),
    down: downSlots(before),
    engineBefore: engineOf(before),
    engineAfter: engineOf(after),
    membershipPlan: planOf(after, unknown),
    stale: Array.isArray(field(before, 'membership_plan')),
  };
}

function membersOf(values: unknown, unknown: unknown): Members | null {
  const members = field(values, 'members');
  if (markOf(unknown, 'members') === true || !isRecord(members)) return null;
  // Only one site votes. Only a cluster that its non-voters have taken over can be without a first one.
  const secondLeads = field(values, 'second_leads') === true;
  const voting = Object.keys(members).filter((slot) => isSecondary(slot) === secondLeads);
  return new Map((voting.length > 0 ? voting : Object.keys(members)).map((slot) => [slot, memberOf(members, slot)]));
}

function memberOf(members: JsonRecord, slot: string) {
  const member = members[slot];
  return { machineId: stringField(member, 'machine_id'), zone: stringField(member, 'zone') };
}

/** The provider lists members that are down by slot, or by machine id, which begins with the slot. */
function downSlots(before: unknown): ReadonlySet<string> {
  const names = listField(before, 'down').filter((name) => typeof name === 'string');
  return new Set(names.map((name) => name.split('-')[0] ?? name));
}

function engineOf(values: unknown): string | null {
  const engine = field(values, 'engine');
  const [name, version] = [stringField(engine, 'name'), stringField(engine, 'version')];
  return name === undefined || version === undefined ? null : `${name} ${version}`;
}

function planOf(after: unknown, unknown: unknown): MembershipPlan {
  if (anyMarked(markOf(unknown, 'membership_plan'))) return { state: 'unknown' };
  const steps = z.array(membershipStep).safeParse(field(after, 'membership_plan'));
  return steps.success
    ? {
        state: 'known',
        steps: steps.data.map(({ shortfall, ...step }) => ({
          ...step,
          tolerance: spareVoters({ ...step, shortfall }),
        })),
      }
    : { state: 'none' };
}
