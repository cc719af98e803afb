// The schemas of the stand-ins, and how to read a plan that has them.
import * as z from 'zod';
import { assumedSchemaOf, type PlanDocument } from '../../review/index.js';
import type { StandInType } from '../../schema/index.js';
import { isForeign, NO_RESOURCE, RESERVED, type StackConfiguration, without } from './configuration.js';
import { expressionsIn } from './templates.js';

const references = z.array(z.string()).catch([]);
const lifecycle = z
  .object({ ignore_changes: references, replace_triggered_by: references })
  .prefault({ ignore_changes: [], replace_triggered_by: [] });

/** By resource type, with every attribute that one of the configurations sets or reads. */
export function standInTypes(stacks: readonly StackConfiguration[]): Record<string, StandInType> {
  const blocks = stacks
    .flatMap(({ resource }) => Object.entries(resource))
    .flatMap(([type, named]) =>
      Object.values(named).map((body) => ({ type, body, ...lifecycle.parse(body['lifecycle']) })),
    );
  const sources = [...expressionsIn(stacks), ...blocks.flatMap((block) => block.replace_triggered_by)].join('\n');
  const attributesOf = (names: readonly string[]) => [...new Set(names)].filter((name) => !RESERVED.includes(name));
  const types = [...new Set(blocks.map(({ type }) => type))].filter(isForeign).map((type) => {
    const own = blocks.filter((block) => block.type === type);
    const names = attributesOf(own.flatMap(({ body }) => Object.keys(body)));
    const ignored = own.flatMap((block) => block.ignore_changes).flatMap((path) => /^\w+/.exec(path)?.[0] ?? []);
    const computed = attributesOf(['id', ...ignored, ...attributesRead(type, sources)]);
    const assumed = type.startsWith(NO_RESOURCE) ? { replacing: names, sensitive: [] } : assumedSchemaOf(type, names);
    return [type, { arguments: names, computed, ...assumed }];
  });
  return Object.fromEntries(types);
}

/** Where an expression passes a whole object on, any name after a dot may be one of its attributes. */
function attributesRead(type: string, sources: string): string[] {
  const reference = new RegExp(`(?<![\\w.-])${type}\\.[\\w-]+(?:\\[[^\\]]*\\])?(?:\\.([a-z][a-z0-9_]*))?`, 'g');
  const names = [...sources.matchAll(reference)].map(([, name]) => name);
  return names.every((name) => name !== undefined) ? names : (sources.match(/(?<=\.)[a-z][a-z0-9_]*/g) ?? []);
}

/** Data sources, modules and providers whose arguments differ. A new provider or ephemeral resource changes nothing. */
export function changedNonResources({ resource_changes: changes }: PlanDocument): string[] {
  return (changes ?? []).flatMap(({ type, name, change: { actions } }) => {
    if (!type.startsWith(NO_RESOURCE) || actions.join() === 'no-op') return [];
    const kind = type.slice(NO_RESOURCE.length).replace('_', '.');
    const isHarmless = kind.startsWith('ephemeral') || (kind === 'provider' && actions.length === 1);
    return isHarmless ? [] : [`${kind}.${name}`];
  });
}

/** Without the stand-ins for what is no resource, the invented attributes, and the drift of the assumed refresh. */
export function asRealPlan(plan: PlanDocument, base: StackConfiguration, head: StackConfiguration): PlanDocument {
  const resources = (plan.resource_changes ?? []).filter(({ type }) => !type.startsWith(NO_RESOURCE));
  const changes = resources.map((resource) => {
    const { type, name, previous_address, change } = resource;
    if (!isForeign(type)) return resource;
    const configured = (values: unknown, stack: StackConfiguration, label = name ?? '') => {
      if (typeof values !== 'object' || values === null) return values;
      const names = ['id', ...Object.keys(without(stack.resource[type]?.[label] ?? {}, RESERVED))];
      return Object.fromEntries(Object.entries(values).filter(([attribute]) => names.includes(attribute)));
    };
    const before = configured(change.before, base, previous_address?.split(/[.[]/)[1]);
    const [after, after_unknown] = [change.after, change.after_unknown].map((values) => configured(values, head));
    return { ...resource, provider_name: null, change: { ...change, before, after, after_unknown } };
  });
  return { ...plan, resource_changes: changes, resource_drift: [], planned_values: undefined };
}
