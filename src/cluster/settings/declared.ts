import * as z from 'zod';
import { type EnvironmentStore, encodeJson, readDocument } from '../../state/index.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';

const KEY = 'cluster/declared';

const declared = z.object({ policies: z.array(z.string()), auth_methods: z.array(z.string()) });
/** Names of what the stack has declared on the engine. Only these are removed there when they leave the stack. */
export type Declared = z.infer<typeof declared>;

export async function readDeclared(store: EnvironmentStore): Promise<Declared> {
  return (await readDocument(store, KEY, declared)) ?? { policies: [], auth_methods: [] };
}

export async function writeDeclared(store: EnvironmentStore, names: Declared): Promise<void> {
  await store.put(KEY, encodeJson(names));
}

export function declaredBy({ policies, auth_methods }: ClusterSpec): Declared {
  return { policies: Object.keys(policies).toSorted(), auth_methods: Object.keys(auth_methods).toSorted() };
}

/** All names that are in one or the other. */
export function both(left: Declared, right: Declared): Declared {
  const union = (a: readonly string[], b: readonly string[]) => [...new Set([...a, ...b])].toSorted();
  return {
    policies: union(left.policies, right.policies),
    auth_methods: union(left.auth_methods, right.auth_methods),
  };
}
