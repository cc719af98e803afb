import { type EngineClient, EngineError } from '../../engine/index.js';
import { QuorateError } from '../../schema/index.js';

/**
 * The namespace that a path such as `team/secret/app` begins with, with its trailing slash; empty for the root.
 *
 * @param restored the copy of a snapshot
 * @throws QuorateError `QRT-NAMESPACE-SEALED` when it has its own seal, which the copy has no keys for
 */
export async function namespaceOf(restored: EngineClient, path: string): Promise<string> {
  let namespace = '';
  for (const name of path.split('/').slice(0, -1)) {
    const parent = restored.inNamespace(namespace);
    const children = await parent.list('sys/namespaces').catch(ifUnsupported);
    if (!children.includes(`${name}/`)) break;
    namespace += `${name}/`;
    const seal = await parent.read(`sys/namespaces/${name}/seal-status`).catch(ifUnsupported);
    if (seal !== null && 'sealed' in seal && seal['sealed'] === true) {
      throw new QuorateError(
        'QRT-NAMESPACE-SEALED',
        `the namespace ${namespace} has its own seal, so it stays sealed in the copy of the snapshot`,
        'Restore the whole snapshot, here or in another environment, and have its key holders unseal it.',
      );
    }
  }
  return namespace;
}

/** Vault Community has no namespaces, and one without a seal has no seal status. */
function ifUnsupported(error: unknown): readonly string[] {
  if (error instanceof EngineError && error.status < 500) return [];
  throw error;
}
