import { type ClusterSpec, readPlanContext } from '../../cluster/index.js';
import { type Environment, publishAuthorities } from '../../environment/index.js';
import { type CommandIO, counted, interruptible } from '../../lib/index.js';
import type { WantedShares } from '../../operations/adopt/from-snapshot.js';
import type { FoundNode } from '../../operations/adopt/lost-store/nodes.js';
import { rebuildSteps } from '../../operations/adopt/lost-store/rebuild.js';
import { recoveredSpec } from '../../operations/adopt/lost-store/spec.js';
import { type ForeseenStep, runOperation } from '../../operations/job/run.js';
import { describeStep } from '../../schema/index.js';
import { confirm } from '../confirm.js';
import type { ShareInput } from '../unseal/read-share.js';
import { readSnapshotShares, sortShares } from '../unseal/snapshot-shares.js';

/** One run of the command. */
interface Run {
  readonly io: CommandIO;
  readonly input: ShareInput;
  readonly name: string;
  readonly options: Readonly<Record<'plan' | 'json' | 'yes' | 'holders', boolean>>;
  readonly environment: Environment;
  /** Collects this many shares from their holders. */
  readonly shares: (count: number) => Promise<readonly string[]>;
  readonly showPlan: (steps: readonly ForeseenStep[], notes: readonly string[]) => void;
}

/** `adopt ENV --in-place` on servers that run the environment's own nodes. @param configuration the synthesized stack */
export async function rebuildStore(run: Run, configuration: unknown, nodes: readonly FoundNode[]): Promise<void> {
  const { io, name, options, environment } = run;
  const spec = recoveredSpec(configuration, nodes);
  const steps = rebuildSteps(environment, nodes, (wanted) => askForShares(run, spec, wanted));
  run.showPlan(
    steps.map(({ step, reason }) => ({ step: describeStep(step), reason })),
    [
      `If a colleague or a backup has the current store of ${name}, use that instead: it keeps the CA and the history. Recovery kits keep the CA too: \`quorate restore ${name} --kit FILES\`.`,
    ],
  );
  if (options.plan) return;
  if (!options.yes) await confirm(io, name, 'rebuilding the store');
  const job = async () => ({ steps, conclude: readPlanContext });
  const { observed, leader, voters } = await interruptible((signal) =>
    runOperation(environment, spec, 'adopt', job, { signal, progress: io.note }),
  );
  const ca = await publishAuthorities(environment);
  const result = { cluster_id: observed.cluster?.clusterId ?? '', leader, voters, ca_file: ca };
  const trusting = spec.client_tls || spec.names_certificate ? 'Prometheus (clients keep their CA)' : 'all clients';
  const lines = [
    `\nThe store of ${name} is rebuilt: ${leader} is the leader of ${counted(voters.length, 'voter')}. Next:`,
    `  give ${ca}, with the old and the new CA, to ${trusting}`,
    `  npx quorate certs rollover ${name}            # switches to the new CA; until then no node can be replaced`,
    `  npx quorate deploy ${name}                    # rebuilds Terraform's state, if that is lost too`,
    `The holders' share files stay valid. \`quorate keys rekey ${name}\` puts new ones into the store.`,
  ];
  io.print(options.json ? JSON.stringify(result, null, 2) : lines.join('\n'));
}

async function askForShares({ io, input, options, shares }: Run, { custody }: ClusterSpec, wanted: WantedShares) {
  const { threshold, peers } = wanted;
  if (!options.holders && peers) return await readSnapshotShares(input, wanted);
  if (!peers || peers.isInStore) return { shares: await shares(threshold) };
  io.note(`Needed are ${threshold} recovery shares and ${custody.threshold} seal shares, each sent by itself.`);
  return await sortShares(await shares(threshold + custody.threshold), threshold, peers);
}
