import * as z from 'zod';
import { QuorateError } from './errors.js';
import { type SealConfiguration, sealKey } from './seals.js';

const generation = z.number().int().min(1);
const fingerprint = z.string().regex(/^[0-9a-f]{16}$/);

/**
 * Which keys of a peer seal are in use, and who gets them. Nothing in it is secret: the environment's store has it, and
 * so has the disk of every node.
 */
export const peerSealState = z.object({
  /** Names the master key, from which the key of each generation is derived. */
  fingerprint,
  /** The earlier master keys of this cluster, which older snapshots need. */
  replaces: z.array(fingerprint).optional(),
  /** The engine's seal stanza. The storage records it, so it stays when the cluster moves to another engine. */
  stanza: z.enum(['static', 'transit']),
  /** Grows with every change of this state. */
  revision: z.number().int().min(0),
  /** The key that seals. */
  generation,
  /** The other key that opens: that of the generation before, or that of a snapshot. */
  previous: generation.nullable(),
  /** The master key of `previous`, if that is an earlier one. */
  previous_fingerprint: fingerprint.optional(),
  members: z.array(z.object({ id: z.string(), address: z.string() })),
});
export type PeerSealState = z.infer<typeof peerSealState>;

/** `PUT /v1/peer-keys`: the state with its keys, the one that seals first. */
export const peerKeys = z.object({ state: peerSealState, keys: z.array(sealKey).min(1).max(2) });
export type PeerKeys = z.infer<typeof peerKeys>;

/** What a node's status says of its peer seal. */
export const peerSealStatus = z.object({
  /** As the node heard it last; null when it never had keys. */
  state: peerSealState.nullable(),
  /** Whether the keys of that state are in its memory. */
  has_keys: z.boolean(),
  /** Why the last check could not unwrap the copy on its disk, null if it could. Left out without a TPM or an HSM. */
  wrapped: z.object({ by: z.enum(['tpm', 'hsm']), failure: z.string().nullable() }).optional(),
});
export type PeerSealStatus = z.infer<typeof peerSealStatus>;

/** A server's TPM 2.0, behind the kernel's resource manager. */
export const TPM_DEVICE = '/dev/tpmrm0';

/** The Debian package with the tools for each kind of hardware. */
export const WRAPPING_PACKAGES = { tpm: 'tpm2-tools', hsm: 'opensc' } as const;

/** `POST /v1/keys`, the one command of the peers' port: the revision whose keys the asking node has, null for none. */
export const peerKeysRequest = z.object({ revision: z.number().nullable() });

/** The generation that the answering node has, and its keys unless the asking node is up to date. */
export const peerKeysReply = z.object({ generation, newer: peerKeys.nullable() });
export type PeerKeysReply = z.infer<typeof peerKeysReply>;

/** Id of the key of this generation. The engine writes it beside everything that the key seals. */
export function peerKeyId(fingerprint: string, generation: number): string {
  return `g${generation}-${fingerprint}`;
}

/** Ids of the keys that nodes have with this state, the one that seals first. */
export function peerKeyIds(state: PeerSealState): readonly string[] {
  const { fingerprint, generation, previous, previous_fingerprint = fingerprint } = state;
  return [
    peerKeyId(fingerprint, generation),
    ...(previous === null ? [] : [peerKeyId(previous_fingerprint, previous)]),
  ];
}

/** Fingerprints of the master key and of those that it has replaced. */
export function masterFingerprints({ fingerprint, replaces = [] }: PeerSealState): readonly string[] {
  return [fingerprint, ...replaces];
}

/** The seals that a stack names. */
interface Seals {
  readonly seal: Pick<SealConfiguration, 'type'>;
  readonly former_seal?: Pick<SealConfiguration, 'type'> | null | undefined;
}

/** Whether nodes need the keys of a peer seal: it is their seal, or the one that they leave. */
export function hasPeerSeal(seals: Seals | null): boolean {
  return seals?.seal.type === 'peers' || seals?.former_seal?.type === 'peers';
}

/** The seal that an engine with a peer seal reports, in our words: the engine knows only its stanza. */
export function asPeerSeal(reported: string | null): string | null {
  return peerSealState.shape.stanza.safeParse(reported).success ? 'peers' : reported;
}

/** The error for nodes that cannot start their engines. @param nodes their ids, as text */
export function peerKeysNeeded(environment: string, nodes: string): QuorateError {
  return new QuorateError(
    'QRT-SEAL-KEY-NEEDED',
    `the key of the seal is not in the memory of ${nodes}, and no other member has provided it`,
    `Run \`npx quorate unseal ${environment}\`.`,
  );
}
