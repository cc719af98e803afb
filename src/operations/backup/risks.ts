import { deployCommand, needsKeyService } from '../../schema/index.js';
import type { BackupRecord } from './records.js';

/** What decides whether an environment could be recovered. */
export interface RecoveryInputs {
  readonly name: string;
  readonly seal: string;
  /** Whether `init` can add an operations host and a place for backups to the stack. @default false */
  readonly hasSetUpOptions?: boolean;
  /** Which parts exist only on this workstation. */
  readonly local: { readonly machines: boolean; readonly store: boolean; readonly state: boolean };
  /** Whether its snapshots get recovery records. @default false */
  readonly hasRecords?: boolean;
  /** Whether the private key of all shares is in the store. */
  readonly isLabCustody: boolean;
  /** For each kind of share: the holder of each share, and how many shares are needed. */
  readonly shareSets: readonly { readonly holders: readonly string[]; readonly threshold: number }[];
  /** Whether the private key of a holder whom no other can replace is on this computer. */
  readonly hasEssentialKey: boolean;
  readonly isExported: boolean;
  /** The holders whose recovery kit is outdated or missing. @default none */
  readonly withoutKit?: readonly string[];
  /** Whether only the holders have the shares, as after an adoption, so that there can be no kits. @default false */
  readonly lacksShares?: boolean;
  /** Seconds between scheduled snapshots; null without a schedule. */
  readonly every: number | null;
  /** State of `copyTo`. `inside`: it leads to a server of the cluster. `unknown`: no leader reports on it. */
  readonly copies: 'none' | 'inside' | 'pending' | 'failing' | 'unknown' | 'working';
  readonly pulled: BackupRecord | null;
  /** When the shares in use last opened a snapshot, and when the cluster last accepted them. */
  readonly verified: BackupRecord | null;
  readonly verifiedOnCluster: BackupRecord | null;
  readonly isDrilled: boolean;
}

/** Something that could prevent a recovery. It is advice, and has no bearing on health or exit codes. */
export interface Risk {
  readonly id:
    | 'no-snapshot-copy'
    | 'local-store'
    | 'local-state'
    | 'lab-custody'
    | 'single-holder'
    | 'shares-not-exported'
    | 'no-kit'
    | 'kit-outdated'
    | 'backup-not-verified';
  readonly message: string;
  readonly fix: string;
  /** The share holders whom it concerns. @default no particular one */
  readonly holders?: readonly string[];
}

const GUIDES = 'node_modules/quorate/docs/guides';
const HOUR_MS = 3_600_000;

/** The open risks. Those of the shares are in the order in which to fix them. @param now milliseconds since 1970 */
export function risksOf(inputs: RecoveryInputs, now: number): readonly Risk[] {
  const copy = copyRisk(inputs, now);
  // A lab is disposable, unless its stack asks for snapshots.
  if (isLab(inputs)) return copy && inputs.every !== null ? [copy] : [];
  return [
    copy,
    storeRisk(inputs),
    holderRisk(inputs),
    exportRisk(inputs),
    kitRisk(inputs),
    verificationRisk(inputs),
  ].flatMap((risk) => risk ?? []);
}

export function isLab({ local, isLabCustody }: RecoveryInputs): boolean {
  return local.machines && isLabCustody;
}

/** The holders without whom the others do not reach a threshold. */
export function essentialHolders(sets: RecoveryInputs['shareSets']): readonly string[] {
  return sets.flatMap(({ holders, threshold }) =>
    holders.filter((holder) => holders.filter((other) => other !== holder).length < threshold),
  );
}

function copyRisk({ name, copies, pulled, every, hasSetUpOptions }: RecoveryInputs, now: number): Risk | null {
  if (copies === 'working' || copies === 'unknown') return null;
  const id = 'no-snapshot-copy';
  if (copies === 'failing')
    return {
      id,
      message: 'copying snapshots fails',
      fix: `Fix the cause that \`npx quorate status ${name}\` reports.`,
    };
  // A daily job may be a little late, and its snapshot up to one period old.
  if (pulled && now - Date.parse(pulled.when) < 26 * HOUR_MS + (every ?? 0) * 1000) return null;
  const automatic = {
    none: hasSetUpOptions
      ? 'Run `npx quorate init --backup USER@HOST`.'
      : `Add \`copyTo\` to the stack's snapshots and deploy (${GUIDES}/restore.md#copy-snapshots-off-the-machines).`,
    inside: '`copyTo` specifies a server of the cluster: change it to another one and deploy.',
    pending: 'Wait until the leader has copied its first snapshot.',
  }[copies];
  const take = every === null ? `npx quorate snapshot take ${name} && ` : '';
  return {
    id,
    message: `no snapshot copy outside the cluster${pulled ? ` since ${pulled.when.slice(0, 10)}` : ''}`,
    fix: `${automatic}\nOr run daily, and keep the files apart from the store: \`${take}npx quorate snapshot pull ${name} latest --to DIR\``,
  };
}

function storeRisk({ name, local, hasSetUpOptions }: RecoveryInputs): Risk | null {
  const fix = hasSetUpOptions
    ? 'Run `npx quorate init --ops USER@HOST`.'
    : `Move it to a server outside the cluster, or to buckets (${GUIDES}/team.md):\n\`npx quorate store move ${name} --ssh HOST:/PATH\``;
  if (local.store) return { id: 'local-store', message: 'store only on this workstation', fix };
  if (!local.state) return null;
  return {
    id: 'local-state',
    message: 'Terraform state only on this workstation',
    fix: `Repeat \`npx quorate store move ${name}\` with --state-bucket or --ssh (${GUIDES}/team.md).`,
  };
}

function holderRisk({ name, isLabCustody, shareSets }: RecoveryInputs): Risk | null {
  const rekey = `Then run \`${deployCommand(name)}\`, and rekey (${GUIDES}/share-holders.md#rekey).`;
  if (isLabCustody) {
    const fix = `Specify share holders with \`Custody.pgp\`.\n${rekey}`;
    return { id: 'lab-custody', message: 'only the store can decrypt the shares', fix };
  }
  const isAlone = shareSets.some(({ holders }) => new Set(holders).size === 1);
  if (essentialHolders(shareSets).length === 0) return null;
  return {
    id: 'single-holder',
    message: isAlone ? 'only one share holder' : 'too few shares if one holder is lost',
    fix: `Have more holders than the threshold: at least three public keys in stacks/holders. A spare key kept offline counts.\n${rekey}`,
  };
}

function exportRisk({ name, isExported, isLabCustody }: RecoveryInputs): Risk | null {
  if (isExported || isLabCustody) return null;
  return {
    id: 'shares-not-exported',
    message: 'shares not exported',
    fix: `Run \`npx quorate keys export ${name} --to DIR\` with a new directory. Each holder keeps their files off this workstation.`,
  };
}

function kitRisk({ name, lacksShares, withoutKit = [] }: RecoveryInputs): Risk | null {
  if (lacksShares) {
    const fix = `The store has no shares of an adopted cluster. Rekey (${GUIDES}/share-holders.md#rekey), and then run \`npx quorate keys export ${name} --to DIR\`.`;
    return { id: 'no-kit', message: 'no recovery kits', fix };
  }
  if (withoutKit.length === 0) return null;
  return {
    id: 'kit-outdated',
    holders: withoutKit,
    message: `new recovery kit needed for ${withoutKit.join(' and ')}`,
    fix: `Run \`npx quorate keys export ${name} --to DIR\` with a new directory, and give each holder their kit.`,
  };
}

function verificationRisk(inputs: RecoveryInputs): Risk | null {
  const { name, seal, verified, verifiedOnCluster, isDrilled, pulled, copies } = inputs;
  if (verified) return null;
  const id = 'backup-not-verified';
  // A drill uses the keys in the store, and so says nothing about the holders' shares.
  const message = isDrilled ? 'shares not verified' : 'no backup verified';
  const pull = `\`npx quorate snapshot take ${name} && npx quorate snapshot pull ${name} latest --to DIR\``;
  if (inputs.isLabCustody) return isDrilled ? null : { id, message, fix: `Run \`npx quorate drill restore ${name}\`.` };
  if (needsKeyService(seal) && !inputs.hasRecords) {
    // Where only the machines may use the key, checksums are all that a workstation can verify.
    if (verifiedOnCluster && (isDrilled || pulled)) return null;
    const fix = `Run \`npx quorate drill restore ${name}\`, or without access to the seal's key: ${pull}\nThen a threshold of the holders each run \`npx quorate keys verify ${name}\`.`;
    return { id, message, fix };
  }
  const verify = `npx quorate keys verify ${name} --snapshot DIR/ID.snap${seal === 'static' ? ' --seal-key FILE' : ''}`;
  const fix = `Run ${pull}\nThen give the holders' shares to \`${verify}\` (${GUIDES}/restore.md).`;
  const withKits = `Run \`npx quorate restore ${name} --plan --kit FILES\` with a threshold of recovery kits. Without kits:\n`;
  return { id, message, fix: copies === 'working' ? withKits + fix : fix };
}
