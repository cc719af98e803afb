// Namespaces of OpenBao. Only the active node holds the keys of those with a seal of their own, in memory.
import * as z from 'zod';
import { NAMESPACE_DEPTH } from '../custody/index.js';
import { type EngineClient, EngineError, EngineUnreachable, engineCapabilities } from '../engine/index.js';
import { shellWord } from '../lib/index.js';
import type { Problem } from '../schema/index.js';
import type { ClusterView } from './access.js';
import type { Risk } from './model/index.js';
import { leaderOf, type Observation } from './observe/observe.js';
import { activeAddress, type JobContext } from './steps/context.js';

/** A namespace with a seal of its own. */
export interface SealableNamespace {
  /** From the root, with a trailing slash. */
  readonly path: string;
  readonly sealed: boolean;
  /** Whether its custom metadata has `quorate=sealed`. */
  readonly staysSealed: boolean;
}

/** Each namespace costs two requests. */
const MOST_NAMESPACES = 500;
const NAMED = 5;

const listing = z.object({
  data: z.object({
    key_info: z.record(z.string(), z.object({ custom_metadata: z.record(z.string(), z.string()).nullish() })),
  }),
});

/** The sealable namespaces as the active node reports them; none without one, or while it denies the request. Null if it fails. */
export async function sealableNamespaces(
  view: Pick<ClusterView, 'logins' | 'reader'>,
  observation: Observation,
): Promise<readonly SealableNamespace[] | null> {
  const leader = leaderOf(observation);
  const release = leader?.observed.report?.release;
  if (
    !leader ||
    !release ||
    !engineCapabilities(release).sealableNamespaces ||
    !observation.observed.cluster?.membership
  )
    return [];
  return await sealableAt(view, leader.machine.address);
}

async function sealableAt({ logins, reader }: Pick<ClusterView, 'logins' | 'reader'>, address: string) {
  try {
    const all = await readNamespaces(await logins.as(reader, address));
    return all.flatMap(({ sealed, ...rest }) => (sealed === null ? [] : [{ ...rest, sealed }]));
  } catch (error) {
    if (error instanceof EngineError || error instanceof EngineUnreachable) return null;
    throw error;
  }
}

/** `sealed` is null without a seal of its own. */
type Namespace = Omit<SealableNamespace, 'sealed'> & { readonly sealed: boolean | null };

/** Walks the namespaces level by level. Those inside a sealed one cannot be listed. */
export async function readNamespaces(root: EngineClient): Promise<readonly Namespace[]> {
  const found: Namespace[] = [];
  let [parents, left] = [[''], MOST_NAMESPACES];
  for (let depth = 0; depth < NAMESPACE_DEPTH; depth += 1) {
    const children = (await Promise.all(parents.map((parent) => childrenOf(root, parent)))).flat().slice(0, left);
    left -= children.length;
    const level = await Promise.all(
      children.map(async ({ parent, name, staysSealed }) => {
        const request = { method: 'GET', path: `sys/namespaces/${encodeURIComponent(name)}/seal-status` } as const;
        const { status, text } = await answerIn(root, parent, request);
        // A namespace without a seal answers 400, and an engine that has no such seals 404.
        const sealed = status === 200 ? JSON.parse(text).data?.sealed === true : null;
        return { path: `${parent}${name}/`, sealed, staysSealed };
      }),
    );
    found.push(...level);
    parents = level.filter(({ sealed }) => sealed !== true).map(({ path }) => path);
  }
  return found.toSorted((a, b) => a.path.localeCompare(b.path));
}

/** What OpenBao answers inside a namespace after `bao namespace lock`. */
export const NAMESPACE_LOCKED = 'namespace has been locked';

/** A refusal is an answer. @throws EngineError for a failure, which says nothing about the namespaces */
async function answerIn(root: EngineClient, namespace: string, request: Parameters<EngineClient['answer']>[0]) {
  const answer = await root.inNamespace(namespace).answer(request);
  const hasFailed = answer.status >= 500 || [307, 412, 429].includes(answer.status);
  if (!hasFailed || answer.text.includes(NAMESPACE_LOCKED)) return answer;
  throw new EngineError(request.method, namespace + request.path, answer.status, []);
}

async function childrenOf(root: EngineClient, parent: string) {
  const request = { method: 'GET', path: 'sys/namespaces', query: { list: 'true' } } as const;
  const { status, text } = await answerIn(root, parent, request);
  const info = status === 200 ? (listing.safeParse(JSON.parse(text)).data?.data.key_info ?? {}) : {};
  return Object.entries(info).map(([key, { custom_metadata }]) => ({
    parent,
    name: key.replace(/\/$/, ''),
    staysSealed: custom_metadata?.['quorate'] === 'sealed',
  }));
}

/** Which namespaces a change of the leader would seal; null for none. */
export function namespaceRisk(namespaces: readonly SealableNamespace[] | null): Risk | null {
  const code = 'QRT-RISK-NAMESPACE-SEAL';
  if (namespaces === null)
    return {
      code,
      message: 'The namespaces could not be read. If leadership moves, every one with its own seal is sealed.',
    };
  const open = namespaces.filter(({ sealed }) => !sealed).map(({ path }) => path);
  if (open.length === 0) return null;
  const named = [...open.slice(0, NAMED), ...(open.length > NAMED ? [`${open.length - NAMED} more`] : [])].join(', ');
  return {
    code,
    message: `If leadership moves, every namespace with its own seal is sealed: ${named}. Their clients get 503 until their key holders run \`bao namespace unseal\`.`,
  };
}

/** The same as a line for a command that is about to move leadership. Without an active node there is nothing to lose. */
export async function namespaceWarning(context: JobContext): Promise<string | null> {
  if (!engineCapabilities(context.spec.engine).sealableNamespaces) return null;
  const address = await activeAddress(context).catch(() => null);
  const namespaces = address === null ? [] : await sealableAt(context.access, address);
  const risk = namespaceRisk(namespaces);
  return risk && `${risk.code}: ${risk.message}`;
}

/** One problem for each sealed namespace, unless it is meant to stay sealed. */
export function sealedNamespaces(namespaces: readonly SealableNamespace[]): Problem[] {
  return namespaces
    .filter(({ sealed, staysSealed }) => sealed && !staysSealed)
    .map(({ path }) => {
      const [name = '', ...above] = path.split('/').slice(0, -1).toReversed();
      const parent = above.length === 0 ? '' : `-namespace=${shellWord(above.toReversed().join('/'))} `;
      return {
        code: 'QRT-NAMESPACE-SEALED',
        message: `the namespace ${path} is sealed, as after every change of the leader: its clients get 503`,
        fix: `Each of its key holders runs \`bao namespace unseal ${parent}${shellWord(name)}\`.`,
      };
    });
}
