import { statSync } from 'node:fs';
import { join } from 'node:path';
import { type ClusterSpec, hasRecoveryRecords } from '../../cluster/index.js';
import { personalKeyFile } from '../../custody/index.js';
import { type Environment, locationsOf } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { isRemote } from '../../platforms/index.js';
import type { StatusReport } from '../../schema/index.js';
import { lastDrill } from '../drills/restore-record.js';
import { labHoldsShares } from '../keys/report.js';
import { type CurrentShares, currentShares, readRecords } from './records.js';
import { essentialHolders, type RecoveryInputs, type Risk, risksOf } from './risks.js';
import { type Scenario, scenariosOf } from './scenarios.js';

/** Whether an environment could be recovered: `recovery` in the JSON of `status` and `doctor`. */
export interface Recovery {
  readonly scenarios: readonly Scenario[];
  readonly risks: readonly Risk[];
}

type Observed = Pick<StatusReport, 'snapshots' | 'nodes'>;

/**
 * Reads only the store, and changes nothing. Null until the cluster is initialized.
 *
 * @param observed what the cluster reports; without it, the state of `copyTo` is unknown
 */
export async function readRecovery(
  environment: Environment,
  spec: ClusterSpec,
  observed?: Observed,
  env: CommandIO['env'] = process.env,
): Promise<Recovery | null> {
  const { name, paths, store } = environment;
  const current = await currentShares(environment, spec);
  if (!current) return null;
  const [records, drill, isLabCustody, hasRemoteMachines, { serviceMachine }] = await Promise.all([
    readRecords(environment, spec, current),
    lastDrill(store),
    labHoldsShares(environment, spec, 'in force'),
    isRemote(environment),
    environment.setUp(),
  ]);
  const { stores, states } = locationsOf(join(paths.root, '..'));
  // Terraform leaves an empty file when it migrates a state to another backend.
  const hasStateFile = !!statSync(join(paths.home, 'terraform.tfstate'), { throwIfNoEntry: false })?.size;
  const shareSets = shareSetsOf(current);
  const essential = essentialHolders(shareSets).map((fingerprint) => ({ fingerprint }));
  const inputs: RecoveryInputs = {
    ...records,
    name,
    seal: current.entry.seal,
    local: { machines: !hasRemoteMachines, store: !stores[name], state: hasStateFile && !states[name] },
    hasSetUpOptions: name === 'prod' && serviceMachine !== null,
    hasRecords: hasRecoveryRecords(spec),
    isLabCustody,
    shareSets,
    lacksShares: spec.custody.type !== 'lab' && current.entry.messages.length === 0,
    hasEssentialKey: personalKeyFile(env, essential) !== undefined,
    every: spec.snapshots?.every ?? null,
    copies: copiesOf(spec, observed),
    isDrilled: drill?.cluster_id === current.entry.cluster_id,
  };
  const risks = risksOf(inputs, Date.now());
  return { scenarios: scenariosOf(inputs, risks), risks };
}

/** From the store, because the stack may specify other holders until a rekey is finished. */
function shareSetsOf({ entry, peers }: CurrentShares): RecoveryInputs['shareSets'] {
  // The holders of an imported cluster are not known.
  const holders = Array.from(
    { length: entry.shares },
    (_, index) => entry.recipients[index]?.fingerprint ?? `${index}`,
  );
  const ofSeal = peers && { ...peers.shares, holders: peers.shares.recipients.map(({ fingerprint }) => fingerprint) };
  return [{ holders, threshold: entry.threshold }, ...(ofSeal ? [ofSeal] : [])];
}

function copiesOf(spec: ClusterSpec, observed: Observed | undefined): RecoveryInputs['copies'] {
  const storage = spec.snapshots?.storage;
  if (!storage) return 'none';
  const server = storage.sftp?.host ?? (storage.endpoint && new URL(storage.endpoint).hostname);
  if (server && observed?.nodes.some(({ host, address }) => host && [host, address.split(':')[0]].includes(server)))
    return 'inside';
  const state = observed?.snapshots;
  if (!state) return 'unknown';
  if (state.copy_failure) return 'failing';
  return state.newest === null ? 'pending' : 'working';
}
