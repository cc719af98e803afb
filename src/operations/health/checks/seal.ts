// Whether a node that restarts now could unseal.
import { wrappingProblem } from '../../../cluster/index.js';
import { type Environment, findSealServer } from '../../../environment/index.js';
import { deployCommand } from '../../../schema/index.js';
import type { Check } from '../check.js';
import { type Finding, node, ok, server } from '../finding.js';

/** What each member found when it last used its TPM or HSM. */
export const sealWrapping: Check<'cluster'> = {
  name: 'seal',
  observes: 'cluster',
  run: ({ observation }) =>
    observation.nodes.flatMap(({ machine: { id }, status }): Finding[] => {
      const by = status?.peer_seal?.wrapped?.by;
      if (!status || !by) return [];
      const label = `seal ${id}`;
      const problem = wrappingProblem(status);
      if (problem) return [{ ...problem, label, severity: 'error', subject: node(id) }];
      return [{ ...ok(`the ${by.toUpperCase()} unwraps its key`), label }];
    }),
};

/** The transit server that members unseal with, as its own agent reports it. */
export const sealServer: Check<'details'> = {
  name: 'seal server',
  observes: 'details',
  async run({ environment }) {
    const found = await findSealServer(environment);
    if (!found) return [];
    const trouble = await troubleOf(environment, found.id);
    if (trouble === null) return [ok()];
    return [
      {
        code: 'QRT-SEAL-DOWN',
        severity: 'error',
        subject: server(found.id),
        message: `the seal server ${found.id} ${trouble}: nodes continue to serve, and one that restarts stays sealed`,
        fix: `Run \`${deployCommand(environment.name)}\`: it starts the seal server, which unseals itself.`,
      },
    ];
  },
};

async function troubleOf(environment: Environment, id: string): Promise<string | null> {
  const client = await environment.platformClient();
  if ((await client.state(id)) === 'stopped') return 'is down';
  const status = await environment
    .agent(id)
    .then((agent) => agent.status())
    .catch(() => null);
  if (!status) return 'does not answer';
  const { health_code, process } = status.engine;
  if (health_code === null) return process === 'running' ? 'does not answer' : 'is down';
  return health_code === 200 ? null : 'is sealed';
}

export const CHECKS = [sealServer, sealWrapping];
