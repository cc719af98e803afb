import { addressOf, type JobContext } from '../../cluster/index.js';
import { ADOPTION, type EntryIn, encryptMessage, ensureKeyPair, isAdopted } from '../../custody/index.js';
import { sealNamed } from '../../schema/index.js';
import { newOperationId } from '../../state/index.js';

/** Whether several clusters can use the key of this seal. The key of any other one belongs to its own environment. */
const isShared = (seal: string) => !!sealNamed(seal)?.plugin;

/** Whether a cluster with this seal and machines with that one can use the same key. */
export function canShare(seal: string, wanted: string): boolean {
  return seal === wanted && isShared(seal);
}

/** What to do with a cluster whose auto-seal has a key that the machines cannot use. */
export function toShamir(seal: string): string {
  const first = isShared(seal) ? 'Specify the same key as the seal of the stack, or move' : 'Move';
  return `${first} it to Shamir first: \`vault operator unseal -migrate\`, with \`disabled = "true"\` in its seal stanza.`;
}

type Context = Pick<JobContext, 'access' | 'spec'>;

/** Whether custody holds the keys of a cluster that was adopted into this environment. */
export async function hasAdopted({ access }: Pick<Context, 'access'>): Promise<boolean> {
  return isAdopted(await access.sealed.read());
}

/**
 * The shares for custody. In a lab they are encrypted to the lab's own key, which can open them from now on. Elsewhere
 * there are none: the people who held them keep them, until a rekey gives new ones to the holders that the stack names.
 */
export async function messagesOf({ access, spec }: Context, shares: readonly string[]): Promise<readonly string[]> {
  if (spec.custody.type !== 'lab') return [];
  const key = await ensureKeyPair(access.working, 'lab');
  return await Promise.all(shares.map((share) => encryptMessage(share, key)));
}

/** The adopted shares: how many there are, how many are needed, and which rekey operation made them, if one did. */
interface AdoptedShares {
  readonly shares: number;
  readonly threshold: number;
  readonly generation: string | null;
  readonly messages: readonly string[];
  /** The cluster's entry from before it was destroyed, which has the shares of all holders. @default none */
  readonly archived?: EntryIn<'confirmed'> | null;
}

/** Records in custody that this environment has the adopted cluster now. @param node one of its nodes that serves */
export async function keepKeys(
  { access, spec }: Context,
  node: string,
  { shares, threshold, generation, messages, archived }: AdoptedShares,
): Promise<void> {
  const engine = await access.logins.as('operator', await addressOf({ access }, node));
  const { cluster_id, type } = await engine.sealStatus();
  if (cluster_id === undefined) throw new Error('an engine that is unsealed tells its cluster');
  const { fingerprint } = messages.length > 0 ? await ensureKeyPair(access.working, 'lab') : { fingerprint: '' };
  const now = new Date().toISOString();
  const entry: EntryIn<'confirmed'> = {
    state: 'confirmed',
    schema: 1,
    cluster: spec.name,
    operation: newOperationId(ADOPTION),
    node_id: node,
    seal: type === 'shamir' ? 'shamir' : spec.seal.type,
    kind: type === 'shamir' ? 'unseal' : 'recovery',
    shares,
    threshold,
    recipients: messages.map(() => ({ name: 'lab', fingerprint })),
    messages: [...messages],
    intended: now,
    replied: now,
    root_token: null,
    // Custody has no root token that a deploy would have to revoke.
    root_revoked: now,
    cluster_id,
    confirmed: now,
    generation: generation ?? 'initial',
    pending: null,
    former: [],
    in_force: [],
  };
  await access.sealed.apply({
    event: 'adopt',
    entry: archived?.cluster_id === cluster_id ? withSharesOf(archived, entry) : entry,
  });
}

function withSharesOf(archived: EntryIn<'confirmed'>, entry: EntryIn<'confirmed'>): EntryIn<'confirmed'> {
  const { recipients, messages, generation, former, in_force, rotations } = archived;
  return { ...entry, recipients, messages, generation, former, in_force, ...(rotations && { rotations }) };
}
