import * as z from 'zod';
import type { AgentClient } from '../../channel/index.js';
import type { WorkingStore } from '../../custody/index.js';
import {
  decodeRootToken,
  EngineClient,
  EngineError,
  type EngineWire,
  engineCapabilities,
  type GenerateRootApi,
} from '../../engine/index.js';
import { PORTS, QuorateError } from '../../schema/index.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';
import { addressOf, type StepContext } from '../steps/context.js';

/** The first share holder's turn saves this for the turns after it. Worthless without a quorum of shares. */
const attempt = z.object({ nonce: z.string(), otp: z.string() });

/** Printed to the share holder who gives the first share after the engine has forgotten earlier ones. */
export const BEGUN_ANEW =
  'the ceremony starts again: leadership has moved, or somebody cancelled it. Shares that were already entered have to be entered again';

/** Progress of a ceremony after one share holder's turn. The token is null until enough shares were given. */
export interface CeremonyTurn {
  readonly given: number;
  readonly required: number;
  readonly token: string | null;
}

/**
 * One share holder's turn in making a token. Each share goes to the engine by itself, so that nothing else ever holds
 * them all. The first turn starts the ceremony and keeps its one-time password in the credential store until the end.
 *
 * @param name of the document in the credential store that keeps the one-time password
 * @param tell called when the ceremony has to start again although shares were given. @default does nothing
 * @throws QuorateError `QRT-WRONG-SHARE` when the shares given so far make no key; the ceremony then starts again.
 */
export async function takeTurn(
  api: GenerateRootApi,
  working: WorkingStore,
  name: string,
  shares: readonly string[],
  tell: (line: string) => void = () => undefined,
): Promise<CeremonyTurn> {
  const { nonce, otp } = await begun(api, working, name, tell);
  for (const share of shares) {
    const said = await givingShares(() => api.update(share, nonce));
    if (!said?.complete) continue;
    await working.delete(name);
    return { given: said.required, required: said.required, token: decodeRootToken(said.encoded_token, otp) };
  }
  const { progress, required } = await api.status();
  return { given: progress, required, token: null };
}

/** Continues the attempt whose one-time password we have. Any other attempt is useless: a new one replaces it. */
async function begun(
  api: GenerateRootApi,
  working: WorkingStore,
  name: string,
  tell: (line: string) => void,
): Promise<z.infer<typeof attempt>> {
  const known = await working.read(name, attempt);
  const { started, nonce } = await api.status();
  if (started && known?.nonce === nonce) return known;
  if (known) tell(BEGUN_ANEW);
  if (started) await api.cancel();
  const { nonce: fresh, otp } = await api.start();
  if (otp === undefined) throw new Error('an attempt without a key begins with a one-time password');
  await working.write(name, { nonce: fresh, otp });
  return { nonce: fresh, otp };
}

/**
 * Gives one share to the engine and returns the engine's answer; null when the engine already has this share, as after
 * an interrupted turn.
 *
 * @throws QuorateError `QRT-WRONG-SHARE` when the engine rejects the shares; the message does not repeat the share.
 */
export async function givingShares<T>(give: () => Promise<T>): Promise<T | null> {
  try {
    return await give();
  } catch (cause) {
    if (!(cause instanceof EngineError) || cause.status !== 400) throw cause;
    if (cause.says('already been provided')) return null;
    throw new QuorateError(
      'QRT-WRONG-SHARE',
      'the engine rejected the shares: at least one is wrong or belongs to another cluster',
      'Nothing was generated. All share holders have to enter their shares again.',
      { cause },
    );
  }
}

/** The connection through which an engine takes shares without a token. */
interface CeremonyEngine {
  readonly engine: EngineClient;
  /** Tells the share holder how strangers could disturb the ceremony; empty where they cannot. */
  readonly caution: string;
}

/**
 * Connects to the engine through the node's agent where the engine's port refuses ceremonies of strangers. Elsewhere
 * anybody who reaches the port can take part: on Vault before 2.0.
 */
export async function ceremonyEngine(
  context: Pick<StepContext, 'access'> & { readonly spec: Pick<ClusterSpec, 'engine'> },
  node: string,
): Promise<CeremonyEngine> {
  const { access, spec } = context;
  const { name, version } = spec.engine;
  const { ceremoniesByListener, ceremoniesByReload, ceremoniesThroughStandbys } = engineCapabilities(spec.engine);
  const agent = ceremoniesByListener || ceremoniesByReload ? await access.platform.agent(node) : null;
  if (agent && (await agent.ceremony({ method: 'GET', path: 'sys/generate-root/attempt' })) !== null) {
    const caution = ceremoniesThroughStandbys
      ? disturbed('a standby', `standbys of ${name} ${version} pass it on; upgrade to 2.7.3 or newer`)
      : '';
    return { engine: EngineClient.over(wireOf(agent), `the agent of ${node}`), caution };
  }
  return {
    engine: await access.logins.connect('operator', await addressOf(context, node)),
    caution: disturbed(node, `${name} ${version} cannot close it`),
  };
}

function disturbed(node: string, why: string): string {
  return `; whoever reaches port ${PORTS.api} of ${node} can cancel this (${why}), and shares then have to be entered again`;
}

function wireOf(agent: AgentClient): EngineWire {
  return {
    send: async ({ method, path, body }) => {
      if (method !== 'GET' && method !== 'PUT' && method !== 'DELETE') throw new Error(`no ceremony has a ${method}`);
      const given = typeof body === 'string' ? { body: JSON.parse(body) as unknown } : {};
      const reply = await agent.ceremony({ method, path: path.replace(/^\/v1\//, ''), ...given });
      if (reply) return reply;
      throw new Error('the agent no longer forwards ceremonies');
    },
    close: () => undefined,
  };
}
