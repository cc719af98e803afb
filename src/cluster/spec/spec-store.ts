import * as z from 'zod';
import { type Attributes, quorateCluster, type TerraformTool } from '../../schema/resources/index.js';
import { decodeJson, type EnvironmentStore, encodeJson, readDocument } from '../../state/index.js';
import { type Build, build, THIS_BUILD } from './build.js';
import type { ClusterSpec } from './cluster-spec.js';

const KEY = 'cluster/spec';

/** Schema of the configured attributes, without those that the provider computes. */
const clusterSpec = z.object(
  Object.fromEntries(
    Object.entries(quorateCluster.attributes as Attributes)
      .filter(([, { kind }]) => kind !== 'computed')
      .map(([name, attribute]) => [name, readable(attribute)]),
  ),
);

/** An attribute that an earlier release did not write yet is read as if the stack had left it out. */
function readable({ type, kind, default: value }: Attributes[string]): z.ZodType {
  if (kind === 'optional') return type.nullable().default(null);
  return kind === 'defaulted' ? type.default(value) : type;
}

/** The configuration of the last deploy, for commands that run outside of Terraform. It contains nothing secret. */
export async function readSpec(store: EnvironmentStore): Promise<ClusterSpec | undefined> {
  return (await readDocument(store, KEY, clusterSpec)) as unknown as ClusterSpec | undefined;
}

/** Whether the last deploy was made by a release that did not have this attribute yet. */
export async function deployedBefore(store: EnvironmentStore, attribute: keyof ClusterSpec): Promise<boolean> {
  const value = await store.get(KEY);
  return value !== undefined && !(attribute in decodeJson(z.looseObject({}), value.body, KEY));
}

/** Raised with every change of Quorate's own policies and roles. `long/released` checks that. */
const POLICY_REVISION = 4;
const recordedRevision = z.object({ policy_revision: z.number().default(0) });

/** Whether the last deploy was made by a release that gave Quorate's own roles other policies. */
export async function hasOlderPolicies(store: EnvironmentStore): Promise<boolean> {
  const value = await store.get(KEY);
  return value !== undefined && decodeJson(recordedRevision, value.body, KEY).policy_revision < POLICY_REVISION;
}

/** Earlier releases did not record the tool, and ran Terraform unless a variable specified another. */
const recordedTool = z.object({ tool: z.enum(['terraform', 'opentofu']).default('terraform') });

/** The tool of the last deploy; undefined before the first one. */
export async function deployedWith(store: EnvironmentStore): Promise<TerraformTool | undefined> {
  return (await readDocument(store, KEY, recordedTool))?.tool;
}

const recordedBuild = z.object({ deployed_by: build.optional() });

/** The Quorate of the last deploy; undefined before the first one, and for releases that did not record it. */
export async function deployedBy(store: EnvironmentStore): Promise<Build | undefined> {
  return (await readDocument(store, KEY, recordedBuild))?.deployed_by;
}

export async function writeSpec(store: EnvironmentStore, spec: ClusterSpec, tool?: TerraformTool): Promise<void> {
  await store.put(KEY, encodeJson({ ...spec, tool, policy_revision: POLICY_REVISION, deployed_by: THIS_BUILD }));
}

export async function deleteSpec(store: EnvironmentStore): Promise<void> {
  await store.delete(KEY);
}
