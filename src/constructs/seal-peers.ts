import { hsmKey } from '../schema/index.js';

/** An RSA key pair of 2048 bits or more in a hardware security module. It must allow decryption with RSA-OAEP. */
export interface HsmKeyProps {
  /** Absolute path, on the servers, of the module's PKCS#11 library. Only root may be able to change it. */
  readonly lib: string;
  readonly tokenLabel: string;
  /** `CKA_ID` of both halves of the key pair, in hexadecimal, as `pkcs11-tool --list-objects` shows it. */
  readonly keyId: string;
  /**
   * Name under which `quorate keys credentials` has stored the PIN. A new name gives the nodes another PIN.
   * @default '1'
   */
  readonly credentialsId?: string;
}

/** Hardware that wraps a copy of the seal key on each node's disk, so that a full power loss needs no operator. */
export interface PeerSealProps {
  /**
   * Whether each node's own TPM 2.0 wraps the key. Servers of `Platform.hosts` need the package `tpm2-tools`.
   * @default false
   */
  readonly tpm?: boolean;
  /**
   * The key in an HSM that wraps the key, instead of a TPM. Servers of `Platform.hosts` need the package `opensc`.
   * @default none
   */
  readonly hsm?: HsmKeyProps;
}

const EXPECTED: Readonly<Record<string, string>> = {
  lib: "lib is an absolute path on the servers, for example '/usr/lib/softhsm/libsofthsm2.so'",
  token_label: 'tokenLabel has 1 to 32 characters',
  key_id: "keyId is the key's CKA_ID as pairs of hexadecimal digits, for example '01'",
  credentials_id: 'credentialsId has letters, digits, . _ and -',
};

/** The options of a peer seal. @throws Error when a property is wrong; it quotes no value, which might be the PIN */
export function peerOptions({ tpm = false, hsm, ...unknown }: PeerSealProps): Readonly<Record<string, string>> {
  if (typeof tpm !== 'boolean' || Object.keys(unknown).length > 0 || (tpm && hsm)) {
    throw new Error('Seal.peers() takes either { tpm: true } or { hsm: { lib, tokenLabel, keyId } }');
  }
  if (!hsm) return tpm ? { wrap: 'tpm' } : {};
  if (typeof hsm === 'object' && 'pin' in hsm) {
    throw new Error("Terraform's state would hold a PIN in the stack: store it with `quorate keys credentials ENV`");
  }
  const { lib, tokenLabel: token_label, keyId: key_id, credentialsId: credentials_id = '1' } = hsm;
  const { data, error } = hsmKey.safeParse({ wrap: 'hsm', lib, token_label, key_id, credentials_id });
  if (data) return data;
  throw new Error(
    `In the hsm of Seal.peers(), ${error.issues.map(({ path }) => EXPECTED[String(path[0])]).join('; ')}`,
  );
}
