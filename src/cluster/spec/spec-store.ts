import * as z from 'zod';
import { type Attributes, quorateCluster, type TerraformTool } from '../../schema/resources/index.js';
import { type EnvironmentStore, encodeJson, readDocument } from '../../state/index.js';
import { type Build, build, THIS_BUILD } from './build.js';
import type { ClusterSpec } from './cluster-spec.js';

const KEY = 'cluster/spec';

/** Schema of the configured attributes, without those that the provider computes. */
const clusterSpec = z.object(
  Object.fromEntries(
    Object.entries(quorateCluster.attributes as Attributes)
      .filter(([, { kind }]) => kind !== 'computed')
      .map(([name, { kind, type }]) => [name, kind === 'optional' ? type.nullable() : type]),
  ),
);

/** The configuration of the last deploy, for commands that run outside of Terraform. It contains nothing secret. */
export async function readSpec(store: EnvironmentStore): Promise<ClusterSpec | undefined> {
  return (await readDocument(store, KEY, clusterSpec)) as unknown as ClusterSpec | undefined;
}

const recordedTool = z.object({ tool: z.enum(['terraform', 'opentofu']) });

/** The tool of the last deploy; undefined before the first one. */
export async function deployedWith(store: EnvironmentStore): Promise<TerraformTool | undefined> {
  return (await readDocument(store, KEY, recordedTool))?.tool;
}

const recordedBuild = z.object({ deployed_by: build.nullable() });

/** The Quorate of the last deploy; undefined before the first one, or if it is not known. */
export async function deployedBy(store: EnvironmentStore): Promise<Build | undefined> {
  return (await readDocument(store, KEY, recordedBuild))?.deployed_by ?? undefined;
}

export async function writeSpec(store: EnvironmentStore, spec: ClusterSpec, tool: TerraformTool = 'terraform') {
  await store.put(KEY, encodeJson({ ...spec, tool, deployed_by: THIS_BUILD }));
}

/** Records a configuration whose members were changed outside of a deploy. */
export async function writeMembers(store: EnvironmentStore, spec: ClusterSpec): Promise<void> {
  const [tool, deployed_by = null] = await Promise.all([deployedWith(store), deployedBy(store)]);
  await store.put(KEY, encodeJson({ ...spec, tool, deployed_by }));
}

export async function deleteSpec(store: EnvironmentStore): Promise<void> {
  await store.delete(KEY);
}
