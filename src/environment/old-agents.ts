// Quorate works with the agents of the previous release, and with no older ones (decision 081).
import { deployedBy, membersOf, readSpec } from '../cluster/index.js';
import { QuorateError } from '../schema/index.js';
import type { Environment } from './environment.js';

const PREVIOUS = { version: '0.4.0', agent_revision: 8 };
const ANSWER_MS = 5_000;

/**
 * The refusal for a cluster whose machines have agents from before the previous release; null if it has none. A machine
 * that is gone or cannot be reached does not count, so that a lost cluster can be restored.
 *
 * @param asksAgents false where the operator's SSH key must not be read: then only the store counts
 */
export async function oldAgentsError(environment: Environment, asksAgents = true): Promise<QuorateError | null> {
  const { name, store } = environment;
  const revision = (await deployedBy(store))?.agent_revision ?? 0;
  if (revision > PREVIOUS.agent_revision) return null;
  const spec = await readSpec(store);
  if (!spec) return null;

  // The store records a deploy when it begins, so that of the previous release may have left older agents.
  const knownOld = revision < PREVIOUS.agent_revision ? membersOf(spec).map(({ machine_id }) => machine_id) : [];
  const client = await environment.platformClient();
  const checked = (await client.machines()).map(async ({ id }) => {
    const state = await client.state(id);
    if (knownOld.includes(id)) return state === 'running' || state === 'stopped' ? [id] : [];
    return asksAgents && state === 'running' && (await hasOldAgent(environment, id)) ? [id] : [];
  });
  const old = (await Promise.all(checked)).flat().sort();
  return old.length === 0 ? null : refusal(name, old, `\`npx quorate deploy ${name}\``);
}

/** @throws QuorateError `QRT-OLD-AGENTS`, see {@link oldAgentsError} */
export async function assertNoOldAgents(environment: Environment): Promise<void> {
  const error = await oldAgentsError(environment);
  if (error) throw error;
}

/** Asks the agents of a store that is being rebuilt, and so records no deploy. @throws QuorateError `QRT-OLD-AGENTS` */
export async function assertNoOldAgentsAmong(environment: Environment, ids: readonly string[]): Promise<void> {
  const isOld = await Promise.all(ids.map((id) => hasOldAgent(environment, id)));
  const old = ids.filter((_, index) => isOld[index]);
  if (old.length > 0) throw refusal(environment.name, old, 'this command and then a deploy,');
}

function refusal(name: string, old: readonly string[], commands: string): QuorateError {
  const { version } = PREVIOUS;
  return new QuorateError(
    'QRT-OLD-AGENTS',
    `${name} has machines from a Quorate older than ${version}, which this version cannot operate: ${old.join(', ')}`,
    `Nothing was changed. Install Quorate ${version}, and run ${commands} until it succeeds. Then install this version, and deploy again.`,
  );
}

/** Agents do not report their revision, but the previous release is the first whose members report observations. */
async function hasOldAgent(environment: Environment, id: string): Promise<boolean> {
  const status = await environment
    .agent(id)
    .then((agent) => agent.status({ engine: false, timeoutMs: ANSWER_MS }))
    .catch(() => null);
  return status?.identity.role === 'member' && status.observations === undefined;
}
