import { needsKeyService } from '../../schema/index.js';
import { isLab, type RecoveryInputs, type Risk } from './risks.js';

/** What would happen if one thing were lost, as far as the store's records show. */
export interface Scenario {
  readonly lost: 'workstation' | 'store' | 'servers' | 'key';
  /** Whether the recovery depends on something that is missing or not verified. */
  readonly at_risk: boolean;
  readonly outcome: string;
}

type Outcome = Omit<Scenario, 'lost'>;
type IsOpen = (id: Risk['id']) => boolean;

const safe = (outcome: string): Outcome => ({ at_risk: false, outcome });
const atRisk = (outcome: string): Outcome => ({ at_risk: true, outcome });

/** Empty for a lab, which is all on this computer. */
export function scenariosOf(inputs: RecoveryInputs, risks: readonly Risk[]): readonly Scenario[] {
  if (isLab(inputs)) return [];
  const isOpen: IsOpen = (id) => risks.some((risk) => risk.id === id);
  return [
    { lost: 'workstation', ...withoutWorkstation(inputs, isOpen) },
    { lost: 'store', ...withoutStore(inputs, isOpen) },
    { lost: 'servers', ...withoutServers(inputs, isOpen) },
    ...(needsKeyService(inputs.seal) ? [{ lost: 'key', ...withoutKey(inputs) } as const] : []),
  ];
}

function withoutWorkstation({ local, hasEssentialKey }: RecoveryInputs, isOpen: IsOpen): Outcome {
  const parts = [
    ...(local.machines ? ['the machines'] : []),
    ...(local.store ? ['the store'] : []),
    ...(local.state ? ['the Terraform state'] : []),
    ...(hasEssentialKey ? ['the private key in ~/.config/quorate/keys'] : []),
  ];
  const nobody = 'nobody can get a root token, rekey, or restore without the store';
  if (parts.length > 0) {
    const lost = `unless you have backups, you lose ${new Intl.ListFormat('en').format(parts)}`;
    return atRisk(hasEssentialKey ? `${lost}; without that key ${nobody}` : lost);
  }
  const continues = 'any operator continues from a clone of the repository';
  return isOpen('single-holder') ? atRisk(`${continues}, but if a holder's key is lost, ${nobody}`) : safe(continues);
}

function withoutStore({ seal, hasRecords, verified, verifiedOnCluster }: RecoveryInputs, isOpen: IsOpen): Outcome {
  if (isOpen('lab-custody') || isOpen('shares-not-exported')) {
    const then = seal === 'peers' ? ', and a power loss of all nodes can lose the data' : '';
    return atRisk(`the shares are lost with it: nodes keep serving, but no snapshot can be restored${then}`);
  }
  const ofService = needsKeyService(seal) && !hasRecords ? ` and the ${seal} key` : '';
  const key = seal === 'static' ? ' and your copy of the seal key' : ofService;
  const restore = `nodes keep serving; holders restore a snapshot into a new cluster with their shares${key}`;
  const check = verified ?? verifiedOnCluster;
  if (isOpen('backup-not-verified') || !check) return atRisk(`${restore} (not verified)`);
  return safe(`${restore} (shares verified ${check.when.slice(0, 10)})`);
}

function withoutServers({ copies, pulled, isDrilled }: RecoveryInputs, isOpen: IsOpen): Outcome {
  if (copies === 'failing') return atRisk('everything since the last successful snapshot copy is lost');
  if (copies === 'unknown')
    return atRisk('no leader reports whether snapshots are copied; `quorate snapshot copies` lists them');
  const source =
    copies === 'working'
      ? 'the newest snapshot copy'
      : pulled && `the snapshot of ${pulled.when}, which ${pulled.who} pulled`;
  if (!source)
    return atRisk('the scheduled snapshots are lost with them, and so is all data unless somebody kept a snapshot');
  const restore = `deploy new ones and restore ${source}; later writes are lost`;
  if (isOpen('backup-not-verified') && !isDrilled) return atRisk(`${restore} (not verified)`);
  return isOpen('no-snapshot-copy') ? atRisk(restore) : safe(restore);
}

function withoutKey({ seal, hasRecords, verified }: RecoveryInputs): Outcome {
  const sealed = `without the ${seal} key no node unseals again`;
  if (!hasRecords) return atRisk(`${sealed}, and all data and backups are lost, except an escrow snapshot`);
  const restore = `${sealed}; holders restore a backup under another seal with their kits`;
  return verified ? safe(`${restore} (verified ${verified.when.slice(0, 10)})`) : atRisk(`${restore} (not verified)`);
}
