// `quorate restore ENV --kit …` of a cluster that still runs: only its store, its state and its service are rebuilt.
import { readPlanContext, readSpec } from '../../cluster/index.js';
import { HostShell } from '../../drivers/index.js';
import { locationsOf, openEnvironment, publishAuthorities } from '../../environment/index.js';
import { type CommandIO, interruptible } from '../../lib/index.js';
import {
  areKeysOf,
  commonAuthorities,
  type FoundNode,
  findNodes,
  isWholeCluster,
} from '../../operations/adopt/lost-store/nodes.js';
import { rebuildSteps } from '../../operations/adopt/lost-store/rebuild.js';
import { recoveredSpec } from '../../operations/adopt/lost-store/spec.js';
import { isRebuilding, readRollover } from '../../operations/certificates/rollover.js';
import { runOperation } from '../../operations/job/run.js';
import type { StoreExtract } from '../../operations/kits/extract.js';
import { kitError, type OpenKit, shareFile } from '../../operations/kits/format.js';
import { assertStoreLost } from '../../operations/kits/survivors.js';
import { hostsIn, outsideHostsIn } from '../../platforms/index.js';
import { deployCommand, QuorateError, seconds } from '../../schema/index.js';
import { confirm } from '../confirm.js';
import { type DayTwoOptions, renderSteps } from '../day-two.js';
import { deployAsStep } from '../deploy/phases.js';
import { createStore, shareBesideState } from './new-store.js';
import { nextSteps } from './render.js';
import { assertRebuildable, type Target } from './target.js';

interface Run {
  readonly io: CommandIO;
  readonly options: DayTwoOptions & { readonly lost: readonly string[]; readonly yes: boolean };
  readonly target: Target;
  readonly kits: readonly OpenKit[];
  readonly extract: StoreExtract;
}

/** A cluster without a store. */
interface Orphan {
  readonly nodes: readonly FoundNode[];
  /** What was asked for the old store in vain; null if this workstation has begun a new one. */
  readonly evidence: string | null;
}

/**
 * Null unless the store is lost or half rebuilt, and all members are on the stack's servers. Changes nothing.
 *
 * @throws QuorateError `QRT-STILL-EXISTS`, and those of a login to a server
 */
export async function findOrphan({ options, target }: Run): Promise<Orphan | null> {
  const { project, name, synthesized } = target;
  const hosts = hostsIn(synthesized.configuration);
  if (hosts.length === 0) return null;
  const evidence = (await isHalfRebuilt(target)) ? null : await assertStoreLost({ ...target, lost: options.lost });
  const { operations } = outsideHostsIn(synthesized.configuration);
  await HostShell.logInFirst(hosts, project, operations ? [operations] : []);
  const found = hosts.map((host) => HostShell.on(host, { project }, (shell) => findNodes(shell, name)));
  const nodes = (await Promise.all(found)).flat();
  return isWholeCluster(nodes) ? { nodes, evidence } : null;
}

/** A store that has no specification yet is created anew, so that newer kits can replace outdated ones. */
async function isHalfRebuilt({ project, name }: Target): Promise<boolean> {
  if (name in locationsOf(project).stores) return false;
  const { store } = openEnvironment(project, name);
  return isRebuilding(await readRollover(store)) && (await readSpec(store)) !== undefined;
}

/** Notes and steps for the plan. @throws QuorateError `QRT-KIT` or `QRT-ADOPT` if the rebuild would be refused */
export function planAround({ io, target, extract }: Run, { nodes, evidence }: Orphan) {
  assertRebuildable(io, target, extract.entry.cluster);
  if (!areKeysOf(extract.server_authorities, commonAuthorities(nodes))) throw outdatedKits(target, 'CA');
  recoveredSpec(target.synthesized.configuration, nodes);
  const running = nodes.map(({ identity, host }) => `${identity.machine_id} on ${host.address}`).join(', ');
  return {
    notes: [
      `The cluster still has its nodes: ${running}.`,
      'No snapshot is restored, and no node is replaced. If a colleague has the current store, use that instead.',
      ...(evidence === null ? [] : [`old store: ${evidence}`]),
    ],
    steps: [
      { step: 'store', reason: 'create a new one from the kits and the nodes, with the same CA' },
      {
        step: 'logins',
        reason: 'the shares generate a root token, which is revoked at once; the old store loses its logins',
      },
      { step: 'set-up', reason: target.remains?.steps.service ?? "deploy the stack, which rebuilds Terraform's state" },
    ],
  };
}

/** Shows the plan, asks, and rebuilds. @throws QuorateError `QRT-KIT`, `QRT-ADOPT`, `QRT-CONFIRM`, `QRT-NO-LEADER` */
export async function rebuildAround(run: Run, orphan: Orphan): Promise<void> {
  const { io, options, target, extract } = run;
  const began = performance.now();
  const { notes, steps } = planAround(run, orphan);
  io.note(['', ...notes, '', renderSteps(steps)].join('\n'));
  if (!options.yes) await confirm(io, target.stack, 'rebuilding the store');
  if (orphan.evidence !== null) await createStore(io, target, extract, extract.entry);
  await regainAccess(run, orphan.nodes);
  await shareBesideState(io, target);
  if (!(await deployAsStep(io, target.stack, { isLast: true }))) {
    const fix = `The cluster serves. Correct the cause above, and run \`${deployCommand(target.stack)}\`.`;
    throw new QuorateError('QRT-NOT-REACHED', 'the store is rebuilt, and its deploy is not finished', fix);
  }
  const result = {
    snapshot: null,
    cluster_id: extract.entry.cluster_id,
    recovery_ms: Math.round(performance.now() - began),
  };
  const done = `\nrebuilt the store and the state of ${target.stack} after ${seconds(result.recovery_ms)}; its nodes and its data are as they were`;
  io.print(options.json ? JSON.stringify(result, null, 2) : `${done}\n${nextSteps(target, 'Commit the project.')}`);
}

async function regainAccess({ io, target, kits, extract }: Run, nodes: readonly FoundNode[]): Promise<void> {
  const environment = openEnvironment(target.project, target.name);
  const shares = [...new Set(kits.flatMap((kit) => kit.shares[shareFile(extract.entry.generation)] ?? []))];
  const steps = rebuildSteps(environment, nodes, async ({ threshold, peers }) => {
    if (peers?.isInStore === false) throw outdatedKits(target, 'peer seal');
    return { shares: shares.slice(0, threshold) };
  });
  const spec = recoveredSpec(target.synthesized.configuration, nodes);
  const job = async () => ({ steps, conclude: readPlanContext });
  await interruptible((signal) => runOperation(environment, spec, 'adopt', job, { signal, progress: io.note }));
  await publishAuthorities(environment);
}

/** A key that the cluster has replaced may have been stolen, and must not come back. */
function outdatedKits({ stack }: Target, part: string): QuorateError {
  return kitError(
    `the cluster runs, and the kits do not have the key of its ${part}`,
    `The cluster was not changed. Use the newest kits, or rebuild the store with a new CA: \`npx quorate adopt ${stack} --in-place\`.`,
  );
}
