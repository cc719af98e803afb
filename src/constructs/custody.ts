import { unixLineEnds } from '../schema/index.js';

/** The number of key shares, and how many of them are needed. */
export interface ShareProps {
  /**
   * Number of shares, 1 to 255.
   * @default 5
   */
  readonly shares?: number;
  /**
   * Number of shares needed to unseal or to create a root token, 1 to `shares`.
   * @default 3
   */
  readonly threshold?: number;
}

/** The share holders' PGP keys, and how many shares are needed. */
export interface PgpCustodyProps {
  /**
   * Armored PGP public keys, one per share holder; `shareHolders(folder)` reads them from files in any format. The
   * deploy tries to encrypt to every key before it initializes the cluster.
   */
  readonly recipients: readonly string[];
  /** Number of shares needed to unseal or to create a root token, 1 to the number of recipients. */
  readonly threshold: number;
  /**
   * Whether a threshold of the holders can open snapshots without the seal's key service. With `false`, the loss of that
   * key is the loss of the cluster and of all its backups.
   * @default true
   */
  readonly recoveryRecords?: boolean;
}

/**
 * Who holds the shares of the cluster's key: unseal shares with a Shamir seal, recovery shares with any other seal.
 *
 * @example
 * Custody.pgp({ recipients: [alice, bob, carol], threshold: 2 });
 */
export class Custody {
  /** Each share is encrypted to a person's PGP key. Deploys never need the shares. */
  static pgp(props: PgpCustodyProps): Custody {
    props.recipients.forEach((key, index) => {
      const fault = faultOf(key);
      if (fault) throw new Error(`Recipient ${index + 1} of ${props.recipients.length} ${fault}. ${FIX}`);
    });
    const { recipients, threshold, recoveryRecords } = props;
    return new Custody('pgp', recipients.length, threshold, recipients.map(unixLineEnds), recoveryRecords);
  }

  /**
   * All shares are encrypted to one key that the environment keeps itself. Needs no people, so use it for labs only.
   */
  static lab(props: ShareProps = {}): Custody {
    return new Custody('lab', props.shares ?? 5, props.threshold ?? 3, []);
  }

  private constructor(
    readonly type: 'lab' | 'pgp',
    readonly shares: number,
    readonly threshold: number,
    readonly recipients: readonly string[],
    readonly recoveryRecords = true,
  ) {
    if (!Number.isInteger(shares) || shares < 1 || shares > 255) {
      throw new Error(`Custody needs 1 to 255 shares, received ${shares}`);
    }
    if (!Number.isInteger(threshold) || threshold < 1 || threshold > shares) {
      throw new Error(`The threshold is 1 to the number of shares (${shares}), received ${threshold}`);
    }
    if (shares > 1 && threshold === 1) {
      throw new Error(`A threshold of 1 of ${shares} lets any single share unseal the cluster; expected at least 2`);
    }
  }
}

const FIX = "Expected an armored public key; shareHolders('DIR') reads files of any form";

/** Finds obvious faults. The first deploy tries every key before it creates anything. */
function faultOf(key: string): string | undefined {
  if (key.trim() === '') return 'is an empty string';
  // A binary or UTF-16 file that was read as UTF-8.
  return /[\0\uFFFD]/.test(key) ? 'is not a string' : undefined;
}
