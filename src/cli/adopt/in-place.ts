import { type ClusterSpec, type InPlaceRecord, OpStateStore, readSpec } from '../../cluster/index.js';
import { SealedStore } from '../../custody/index.js';
import { HostShell } from '../../drivers/index.js';
import { assertOwnStore, type Environment, environmentOf, findProjectDir } from '../../environment/index.js';
import { type CommandIO, interruptible, isCi } from '../../lib/index.js';
import { handOverJob } from '../../operations/adopt/hand-over.js';
import { handBackJob } from '../../operations/adopt/in-place/hand-back.js';
import { OldServer, THROUGH_SSH } from '../../operations/adopt/in-place/old-server.js';
import { type ListedServer, planTakeover } from '../../operations/adopt/in-place/plan.js';
import { joinOutsideJob } from '../../operations/adopt/join.js';
import { nodesWithoutStore } from '../../operations/adopt/lost-store/rebuild.js';
import { MixedCluster } from '../../operations/adopt/mixed-cluster.js';
import { preflight } from '../../operations/adopt/preflight/preflight.js';
import type { Preparation } from '../../operations/job/job.js';
import { type ForeseenStep, foresee, runOperation } from '../../operations/job/run.js';
import { type Host, IN_PLACE, QuorateError } from '../../schema/index.js';
import { configurationOf } from '../../terraform/synthesis.js';
import { confirm } from '../confirm.js';
import { type DayTwoOptions, deployed, renderSteps, runDayTwo } from '../day-two.js';
import { deployAsStep } from '../deploy.js';
import { lockingReleases } from '../engine/lock.js';
import { serversIn } from '../host-logins.js';
import type { ShareInput } from '../unseal/read-share.js';
import { afterLeaving, afterTakeover } from './last-lines.js';
import { rebuildStore } from './lost-store.js';
import { rootToken, sharesOnce } from './secrets.js';

/** Options of `adopt --in-place`, and of `--leave` after it. */
export interface InPlaceOptions extends DayTwoOptions {
  readonly yes: boolean;
  readonly holders: boolean;
}

/** One run of the command. */
interface Run {
  readonly io: CommandIO;
  readonly name: string;
  readonly options: InPlaceOptions;
  readonly environment: Environment;
  readonly token: string;
  readonly shares: (threshold: number) => Promise<readonly string[]>;
}

interface Stack {
  readonly configuration: unknown;
  readonly servers: readonly ListedServer[];
  /** The server through which holders send their shares. */
  readonly first: Host;
}

/**
 * Synthesizes the stack, and locks its release as a deploy does.
 *
 * @throws QuorateError `QRT-ADOPT` unless its nodes run on their servers' own addresses
 */
export async function readStack(io: CommandIO, name: string): Promise<Stack> {
  io.note(`reading the stack of ${name} …`);
  const synthesize = () => configurationOf(io.cwd, name, io);
  const configuration = await (isCi(io) ? synthesize() : lockingReleases(io, synthesize));
  const servers = serversIn(configuration);
  const first = servers[0]?.host;
  if (first !== undefined) return { configuration, servers, first };
  throw new QuorateError(
    'QRT-ADOPT',
    `an adoption in place needs Platform.hosts without nodeAddresses, and ${name} has other machines`,
    `\`quorate init --hosts\` writes such a stack. To move the cluster to these machines: quorate adopt ${name} --join URL.`,
  );
}

/** `adopt ENV --in-place`: plans, creates the nodes, joins them, and takes the servers over. Resumes at any point. */
export async function adoptInPlace(
  io: CommandIO,
  input: ShareInput,
  name: string,
  options: InPlaceOptions,
): Promise<void> {
  const environment = environmentOf(io.cwd, name);
  await assertOwnStore(environment);
  const stack = await readStack(io, name);
  await HostShell.logInFirst(
    stack.servers.map(({ host }) => host),
    findProjectDir(io.cwd),
  );
  const shares = sharesOnce(io, input, name, options.holders ? async () => stack.first : undefined);
  const orphans = await nodesWithoutStore(
    environment,
    stack.servers.map(({ host }) => host),
  );
  if (orphans.length > 0) {
    const run = { io, input, name, options, environment, shares };
    return await rebuildStore({ ...run, showPlan: (...plan) => showPlan(run, ...plan) }, stack.configuration, orphans);
  }
  const { joining, inPlace } = await new OpStateStore(environment.store).read();
  const isOurs = joining === null && (await hasCluster(environment));
  if (joining === null && !isOurs) {
    return await begin({ io, name, options, environment, shares, token: await rootToken(io, input) }, stack);
  }
  if (inPlace === undefined) {
    throw new QuorateError(
      'QRT-ADOPT',
      `${name} already has a cluster, or is joining one`,
      `\`quorate status ${name}\` shows it. Nothing was changed.`,
    );
  }
  const token = isOurs ? '' : await rootToken(io, input);
  await takeOver({ io, name, options, environment, shares, token }, inPlace, { isOurs, isApproved: options.yes });
}

async function hasCluster({ store }: Environment): Promise<boolean> {
  const spec = await readSpec(store);
  const keys = spec && (await new SealedStore(store, spec.name).read());
  return keys !== undefined && keys.state !== 'archived';
}

async function begin(run: Run, { configuration, servers }: Stack): Promise<void> {
  const { io, name, options, environment, token, shares } = run;
  const project = findProjectDir(io.cwd);
  const { notes, prepare } = await interruptible((signal) =>
    preflight({ project, configuration, token, shares, env: io.env, progress: io.note, signal }),
  );
  const { record, steps } = await planTakeover(project, name, servers, token);
  showPlan(run, steps, notes);
  if (options.plan) return;
  if (!options.yes) await confirm(io, name, 'the takeover');
  await prepare();
  await new OpStateStore(environment.store).update((opState) => ({ ...opState, inPlace: record }));
  // The constructs and the provider read it, in other processes.
  process.env[IN_PLACE] = '1';
  await deploy(run).finally(() => delete process.env[IN_PLACE]);
  await takeOver(run, record, { isOurs: false, isApproved: true });
}

function showPlan(
  { io, name, options }: Omit<Run, 'token'>,
  steps: readonly ForeseenStep[],
  notes: readonly string[] = [],
): void {
  const json = JSON.stringify({ environment: name, kind: 'adopt', steps, notes }, null, 2);
  const text = [renderSteps(steps), ...notes.map((note) => `- ${note}`)].join('\n');
  if (options.plan) io.print(options.json ? json : text);
  else io.note(text);
}

async function deploy({ io, name }: Run): Promise<void> {
  if (await deployAsStep(io, name)) return;
  throw new QuorateError(
    'QRT-ADOPT',
    `the deploy of ${name} did not succeed, see above. Clients are still served`,
    `Correct that, then continue with \`quorate adopt ${name} --in-place\`.`,
  );
}

interface Progress {
  /** Whether the nodes have the cluster already. */
  readonly isOurs: boolean;
  /** Whether the stack, as it is now, may be deployed. */
  readonly isApproved: boolean;
}

async function takeOver(run: Run, record: InPlaceRecord, { isOurs, isApproved }: Progress): Promise<void> {
  const { io, name, options, token, shares } = run;
  // Opened again, because the deploy has given it a platform.
  const { environment, spec } = await deployed(io.cwd, name);
  const cluster = new MixedCluster(token, await OldServer.all(environment, spec, record, token));
  const [join, handOver] = [joinOutsideJob(cluster, THROUGH_SSH, shares), handOverJob(cluster)];
  const stepsOf = (job: Preparation<unknown>) =>
    interruptible((signal) => foresee(environment, spec, 'adopt', job, signal));
  const operate = <R>(job: Preparation<R>) =>
    interruptible((signal) => runOperation(environment, spec, 'adopt', job, { signal, progress: io.note }));
  try {
    if (options.plan) {
      const joins = isOurs ? [] : await stepsOf(join);
      return showPlan(run, joins.length > 0 ? [...joins, THEN] : await stepsOf(handOver));
    }
    if (!isOurs) await operate(join);
    const { stop: _, ...result } = await operate(handOver);
    // Terraform's state and the store still describe standby machines.
    const isStandby = spec.standby_of !== null;
    if (isStandby && isApproved) await deploy(run);
    const lines = [
      `\n${name} has cluster ${result.cluster_id}: ${result.leader} is the leader of ${result.voters.length} voters.`,
      ...(isStandby && !isApproved ? [`Record that in Terraform's state: npx quorate deploy ${name}`] : []),
      ...afterTakeover(name, record),
    ];
    io.print(options.json ? JSON.stringify(result, null, 2) : lines.join('\n'));
  } finally {
    await cluster.close();
  }
}

const THEN = { step: 'take the servers over', reason: 'one at a time, the leader last' };

/** `adopt ENV --leave`, during or after an adoption in place. */
export async function leaveInPlace(
  io: CommandIO,
  input: ShareInput,
  name: string,
  options: InPlaceOptions,
  record: InPlaceRecord,
): Promise<void> {
  const shares = sharesOnce(
    io,
    input,
    name,
    options.holders ? async () => (await readStack(io, name)).first : undefined,
  );
  let cluster: MixedCluster | undefined;
  const prepare = async (environment: Environment, spec: ClusterSpec) => {
    // This asks for what `ssh` and sudo need.
    await environment.platformClient();
    const token = await rootToken(io, input);
    cluster = new MixedCluster(token, await OldServer.all(environment, spec, record, token));
    return handBackJob(cluster, record, shares);
  };
  await runDayTwo(io, name, options, {
    kind: 'adopt',
    prepare,
    render: ({ cluster_id, leader, votes }) =>
      [`\n${leader} is the leader of cluster ${cluster_id}: ${votes}.`, ...afterLeaving(name, record)].join('\n'),
  }).finally(() => cluster?.close());
}
