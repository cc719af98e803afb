import { readFile } from 'node:fs/promises';
import { type ClusterSpec, endpointUrl } from '../../cluster/index.js';
import { EngineClient } from '../../engine/index.js';
import { type Environment, entryOf, publishAuthorities } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { clientEntry, clientVariables } from '../env.js';
import { forwardPort } from './forward.js';

/** How long the clients' endpoint may take to answer before SSH is used instead. */
const DIRECT_MS = 1_500;

interface Target {
  /** The environment as the user called it. */
  readonly name: string;
  readonly environment: Environment;
  readonly spec: ClusterSpec;
}

/** A way to the cluster's API, for this process and the programs that it starts. */
export interface Session extends Target {
  readonly io: CommandIO;
  /** Has no token. */
  readonly client: EngineClient;
  /** The caller's variables, and those for `vault`, `bao` and configuration stacks. */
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
  const isReached = direct.address.startsWith('https:') && (await answers(clientAt(direct)));
  const forwarded =
    !isReached && (await environment.platformClient()).dialEngine !== null
      ? await forwardPort(io, { environment, spec, entry: await entryOf(environment, spec) }, 0)
      : undefined;
  const client = clientAt(forwarded ?? direct);
  const env = {
    ...io.env,
    // Either client may be run, and that of OpenBao prefers its own variables: so both kinds are set.
    ...clientVariables('openbao', forwarded ?? direct, caFile),
    // With this a stack can refuse any cluster but its own. Terraform ignores it where it is not declared.
    TF_VAR_quorate_environment: name,
    TF_VAR_quorate_endpoint: endpointUrl(spec) ?? '',
  };
  try {
    return await use({ ...target, io, client, env });
  } finally {
    await client.close();
    forwarded?.close();
  }
}

async function answers(client: EngineClient): Promise<boolean> {
  try {
    return !(await client.sealStatus({ deadlineMs: DIRECT_MS })).sealed;
  } catch {
    return false;
  } finally {
    await client.close();
  }
}
