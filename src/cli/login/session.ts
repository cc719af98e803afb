import { readFile } from 'node:fs/promises';
import { endpointUrl } from '../../cluster/index.js';
import { EngineClient } from '../../engine/index.js';
import { entryOf, publishAuthorities } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { CLUSTER_ID_VARIABLE, EXEC_ENVIRONMENT, STACK_UNLOCK } from '../../schema/index.js';
import { directTo } from '../../terraform/stack-network.js';
import type { Deployed } from '../day-two.js';
import { clientEntry, clientVariables } from '../env.js';
import { forwardPort } from './forward.js';
import { NO_TOKEN, TOKEN_VARIABLES } from './token-origin.js';

/** How long the clients' endpoint may take to answer before SSH is used instead. */
const DIRECT_MS = 1_500;
const FORWARDED_MS = 15_000;

/** Clients prefer an agent's address to the cluster's, and would send it the token. */
const OF_OTHER_CLUSTERS = ['VAULT_AGENT_ADDR', 'BAO_AGENT_ADDR', STACK_UNLOCK];

interface Target extends Deployed {
  /** The environment as the user called it. */
  readonly name: string;
}

/** A way to the cluster's API, for this process and the programs that it starts. */
export interface Session extends Target {
  readonly io: CommandIO;
  /** Has no token. */
  readonly client: EngineClient;
  /** The caller's variables, and those for `vault`, `bao` and configuration stacks. They have no valid token. */
  readonly env: NodeJS.ProcessEnv;
}

/** Uses the clients' endpoint, or a forwarded port if this workstation reaches the nodes only through SSH. */
export async function withSession<T>(io: CommandIO, target: Target, use: (session: Session) => Promise<T>): Promise<T> {
  const { name, environment, spec } = target;
  const [direct, caFile] = await Promise.all([clientEntry(environment, spec), publishAuthorities(environment)]);
  const ca = await readFile(caFile, 'utf8');
  const clientAt = ({ address, servername }: typeof direct) =>
    new EngineClient({ address, tls: { ca, ...(servername && { servername }) } });
  // Opening the platform logs in to its servers, which may ask for a password.
  const reached = direct.address.startsWith('https:') ? await clusterIdAt(clientAt(direct), DIRECT_MS) : undefined;
  const forwarded =
    reached === undefined && (await environment.platformClient()).dialEngine !== null
      ? await forwardPort(io, { environment, spec, entry: await entryOf(environment, spec) }, 0)
      : undefined;
  const clusterId = reached ?? (await clusterIdAt(clientAt(forwarded ?? direct), forwarded ? FORWARDED_MS : DIRECT_MS));
  const client = clientAt(forwarded ?? direct);
  const env = {
    ...without(withoutTokens(io.env), OF_OTHER_CLUSTERS),
    ...directTo(direct.address),
    VAULT_TOKEN: NO_TOKEN,
    // Either client may be run, and that of OpenBao prefers its own variables: so both kinds are set.
    ...clientVariables('openbao', forwarded ?? direct, caFile),
    // With this a stack can refuse any cluster but its own.
    [EXEC_ENVIRONMENT]: name,
    TF_VAR_quorate_endpoint: endpointUrl(spec) ?? '',
    [`TF_VAR_${CLUSTER_ID_VARIABLE}`]: clusterId ?? '',
  };
  try {
    return await use({ ...target, io, client, env });
  } finally {
    await client.close();
    forwarded?.close();
  }
}

export function withoutTokens(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return without(env, TOKEN_VARIABLES);
}

function without(env: NodeJS.ProcessEnv, names: readonly string[]): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !names.includes(name)));
}

/** Undefined unless an unsealed node answers. Closes the client. */
async function clusterIdAt(client: EngineClient, deadlineMs: number): Promise<string | undefined> {
  try {
    const { sealed, cluster_id = '' } = await client.sealStatus({ deadlineMs });
    return sealed ? undefined : cluster_id;
  } catch {
    return undefined;
  } finally {
    await client.close();
  }
}
