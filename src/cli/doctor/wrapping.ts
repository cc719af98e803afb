import * as z from 'zod';
import { findPeerSeal, wrappingProblem } from '../../cluster/index.js';
import { openEnvironment } from '../../environment/index.js';
import { type KeyWrapping, keyWrapping, reasonOf } from '../../schema/index.js';
import { type Finding, ok, type Surroundings, warn } from './finding.js';

/** Includes the login to the node's host. */
const ANSWER_MS = 30_000;

const synthesized = z.object({
  resource: z.object({
    quorate_cluster: z.object({ cluster: z.object({ seal: z.object({ options: keyWrapping }) }) }),
  }),
});

/** The hardware that the stack's peer seal uses; undefined for none. */
export function wrappingIn(configuration: unknown): KeyWrapping | undefined {
  return synthesized.safeParse(configuration).data?.resource.quorate_cluster.cluster.seal.options;
}

/**
 * What each member found when it last used its TPM or HSM. A failure is only a warning, because the next deploy
 * may be its fix. Empty for a stack with neither.
 */
export async function checkWrapping({ configuration, project, environment }: Surroundings): Promise<Finding[]> {
  if (environment === null || wrappingIn(configuration) === undefined) return [];
  const opened = openEnvironment(project, environment);
  const check = async ({ id }: { readonly id: string }): Promise<Finding[]> => {
    const status = await (await opened.agent(id)).status({ engine: false, timeoutMs: ANSWER_MS });
    const problem = wrappingProblem(status);
    if (problem) return [warn(`seal ${id}`, problem.message, problem.fix)];
    const by = status.peer_seal?.wrapped?.by;
    return by ? [ok(`seal ${id}`, `the ${by.toUpperCase()} unwraps its key`)] : [];
  };
  const silent = (name: string) => (error: unknown) => [
    warn(name, `the TPM or HSM was not checked: ${reasonOf(error)}`, `Run \`quorate status ${environment}\`.`),
  ];
  const checkAll = async () => {
    const members = (await findPeerSeal(opened.store))?.members ?? [];
    return (await Promise.all(members.map((one) => check(one).catch(silent(`seal ${one.id}`))))).flat();
  };
  return await checkAll().catch(silent('seal'));
}
