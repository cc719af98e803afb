import { type ClusterSpec, type InPlaceRecord, OpStateStore, readSpec } from '../../cluster/index.js';
import { SealedStore } from '../../custody/index.js';
import { HostShell } from '../../drivers/index.js';
import { assertOwnStore, type Environment, environmentOf, findProjectDir } from '../../environment/index.js';
import { type CommandIO, counted, interruptible, isCi } from '../../lib/index.js';
import { type Dependent, describeDependent, stops } from '../../operations/adopt/dependents/dependent.js';
import { handOverJob } from '../../operations/adopt/hand-over.js';
import { handBackJob } from '../../operations/adopt/in-place/hand-back.js';
import { declareLostJob, removeLostJob } from '../../operations/adopt/in-place/lost-servers.js';
import { THROUGH_SSH } from '../../operations/adopt/in-place/old-server.js';
import { type ListedServer, planTakeover } from '../../operations/adopt/in-place/plan.js';
import { openServers } from '../../operations/adopt/in-place/servers.js';
import { joinOutsideJob, type MixedReport } from '../../operations/adopt/join.js';
import { nodesWithoutStore } from '../../operations/adopt/lost-store/rebuild.js';
import { MixedCluster } from '../../operations/adopt/mixed-cluster.js';
import { preflight } from '../../operations/adopt/preflight/preflight.js';
import type { Preparation } from '../../operations/job/job.js';
import { type ForeseenStep, foresee, runOperation } from '../../operations/job/run.js';
import { MachineRegistry, serversIn } from '../../platforms/index.js';
import { type Host, ipOf, QuorateError } from '../../schema/index.js';
import { configurationOf } from '../../terraform/synthesis.js';
import { confirm } from '../confirm.js';
import { type DayTwoCommand, type DayTwoOptions, deployed, renderSteps, runDayTwo } from '../day-two.js';
import { deployAsStep, type StepOptions } from '../deploy/phases.js';
import { lockingReleases } from '../engine/lock.js';
import type { ShareInput } from '../unseal/read-share.js';
import { confirmStops } from './confirm-stops.js';
import { afterLeaving, afterLoss, afterTakeover } from './last-lines.js';
import { rebuildStore } from './lost-store.js';
import { rootToken, sharesOnce } from './secrets.js';

/** Options of `adopt --in-place`, and of `--leave` after it. */
export interface InPlaceOptions extends DayTwoOptions {
  readonly yes: boolean;
  readonly holders: boolean;
  readonly allowStop: readonly string[];
  readonly lost: readonly string[];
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
  const hosts = stack.servers.filter((server) => !isNamed(server, options.lost)).map(({ host }) => host);
  await HostShell.logInFirst(hosts, findProjectDir(io.cwd));
  const shares = sharesFor(io, input, name, options, async () => stack);
  const orphans = await nodesWithoutStore(environment, hosts);
  if (orphans.length > 0) {
    const run = { io, input, name, options, environment, shares };
    return await rebuildStore({ ...run, showPlan: (...plan) => showPlan(run, ...plan) }, stack.configuration, orphans);
  }
  const { joining, inPlace } = await new OpStateStore(environment.store).read();
  const isOurs = joining === null && (await hasCluster(environment));
  if (joining === null && !isOurs) {
    const run = { io, name, options, environment, shares, token: await rootToken(io, input) };
    if (options.lost.length > 0) await giveUpEmptyNodes(run, stack);
    // The stack no longer has those servers.
    return await begin({ ...run, options: { ...options, lost: [] } }, stack);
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

function sharesFor(
  io: CommandIO,
  input: ShareInput,
  name: string,
  options: InPlaceOptions,
  read: () => Promise<Stack>,
) {
  const through = async () => firstAnswering(await read(), options.lost);
  return sharesOnce(io, input, name, options.holders ? through : undefined, options.lost);
}

async function hasCluster({ store }: Environment): Promise<boolean> {
  const spec = await readSpec(store);
  const keys = spec && (await new SealedStore(store, spec.name).read());
  return keys !== undefined && keys.state !== 'archived';
}

async function begin(run: Run, { configuration, servers }: Stack): Promise<void> {
  const { io, name, options, environment, token, shares } = run;
  const project = findProjectDir(io.cwd);
  const { dependents, notes, prepare } = await interruptible((signal) =>
    preflight({ project, configuration, token, shares, env: io.env, progress: io.note, signal }),
  );
  const planned = await planTakeover(project, name, servers, token);
  showPlan(run, planned.steps, notes, dependents);
  if (options.plan) return;
  const record = { ...planned.record, allowedStops: await confirmStops(io, dependents, options.allowStop) };
  if (!options.yes) await confirm(io, name, 'the takeover');
  await prepare();
  await new OpStateStore(environment.store).update((opState) => ({ ...opState, inPlace: record }));
  await deploy(run, { inPlace: true });
  await takeOver(run, record, { isOurs: false, isApproved: true });
}

function isNamed({ ip, host }: { readonly ip: string; readonly host?: Host | undefined }, names: readonly string[]) {
  return names.some((name) => name === ip || name === host?.address);
}

/** The server through which holders send their shares. */
export function firstAnswering({ servers, first }: Stack, lost: readonly string[]): Host {
  return servers.find((server) => !isNamed(server, lost))?.host ?? first;
}

/** `--lost` before any node has joined: the deploy has to do without those servers. */
async function giveUpEmptyNodes({ name, options, environment: { store } }: Run, { servers }: Stack): Promise<void> {
  if (servers.some((server) => isNamed(server, options.lost))) {
    throw new QuorateError(
      'QRT-ADOPT',
      'no node has joined yet, so the old installation still has the cluster to itself',
      `Remove the dead member with \`vault operator raft remove-peer\`. In the stack of ${name}, replace its server with an empty one. Then run the same command again.`,
    );
  }
  if (options.plan) return;
  const machines = await new MachineRegistry(store).all();
  const lost = machines.filter(({ address, host }) => isNamed({ ip: ipOf(address), host }, options.lost));
  await new OpStateStore(store).update((opState) => ({
    ...opState,
    declaredLost: [...new Set([...opState.declaredLost, ...lost.map(({ id }) => id)])],
  }));
}

function showPlan(
  { io, name, options }: Omit<Run, 'token'>,
  steps: readonly ForeseenStep[],
  notes: readonly string[] = [],
  dependents?: readonly Dependent[],
): void {
  const listed = dependents?.map((one) => ({ ...one, stops: stops(one) }));
  const json = JSON.stringify({ environment: name, kind: 'adopt', steps, dependents: listed, notes }, null, 2);
  const lines = dependents?.length
    ? ['\nWhat depends on the old installation:', ...dependents.map((one) => `- ${describeDependent(one)}`), '']
    : [];
  const text = [renderSteps(steps), ...lines, ...notes.map((note) => `- ${note}`)].join('\n');
  if (options.plan) io.print(options.json ? json : text);
  else io.note(text);
}

async function deploy({ io, name }: Run, options: StepOptions = {}): Promise<void> {
  if (await deployAsStep(io, name, options)) return;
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
  const opening = { token, lost: options.lost, option: '--in-place', isFinished: isOurs } as const;
  const cluster = new MixedCluster(token, await openServers(environment, spec, record, opening));
  const [join, handOver] = [joinOutsideJob(cluster, THROUGH_SSH, shares), handOverJob(cluster)];
  const { stepsOf, operate } = jobsOf(io, environment, spec);
  const removal = isOurs ? declareLostJob(cluster) : removeLostJob(cluster, shares);
  const hasLoss = cluster.lost.length > 0;
  try {
    if (options.plan) {
      const removals = hasLoss ? await stepsOf(removal) : [];
      const joins = isOurs || removals.length > 0 ? removals : await stepsOf(join);
      return showPlan(run, joins.length > 0 ? [...joins, THEN] : await stepsOf(handOver));
    }
    if (hasLoss) await operate(removal);
    if (!isOurs) await operate(join);
    const { stop: _, ...result } = await operate(handOver);
    // Terraform's state and the store still describe standby machines.
    const isStandby = spec.standby_of !== null && !hasLoss;
    if (isStandby && isApproved) await deploy(run);
    const lines = [
      `\n${name} has cluster ${result.cluster_id}: ${result.leader} is the leader of ${counted(result.voters.length, 'voter')}.`,
      ...(isStandby && !isApproved ? [`Record that in Terraform's state: npx quorate deploy ${name}`] : []),
      ...afterTakeover(name, record),
      ...afterLoss(name, cluster.lost),
    ];
    io.print(options.json ? JSON.stringify(result, null, 2) : lines.join('\n'));
  } finally {
    await cluster.close();
  }
}

function jobsOf({ note }: CommandIO, environment: Environment, spec: ClusterSpec) {
  return {
    stepsOf: (job: Preparation<unknown>) => interruptible((signal) => foresee(environment, spec, 'adopt', job, signal)),
    operate: <R>(job: Preparation<R>) =>
      interruptible((signal) => runOperation(environment, spec, 'adopt', job, { signal, progress: note })),
  };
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
  const shares = sharesFor(io, input, name, options, () => readStack(io, name));
  let cluster: MixedCluster | undefined;
  const prepare: DayTwoCommand<MixedReport>['prepare'] = async (environment, spec) => {
    // This asks for what `ssh` and sudo need.
    await environment.platformClient();
    const token = await rootToken(io, input);
    const opened = new MixedCluster(
      token,
      await openServers(environment, spec, record, { token, lost: options.lost, option: '--leave' }),
    );
    cluster = opened;
    const handBack = handBackJob(opened, record, shares);
    if (opened.lost.length === 0) return handBack;
    const { stepsOf, operate } = jobsOf(io, environment, spec);
    const removal = removeLostJob(opened, shares);
    if (!options.plan) return await operate(removal).then(() => handBack);
    // The later steps depend on a cluster without the lost members.
    if ((await stepsOf(removal)).length === 0) return handBack;
    return async (context, interrupted) => ({
      steps: (await removal(context, interrupted)).steps,
      conclude: async (ctx) => await (await handBack(ctx, [])).conclude(ctx),
    });
  };
  await runDayTwo(io, name, options, {
    kind: 'adopt',
    prepare,
    render: ({ cluster_id, leader, votes }) =>
      [
        `\n${leader} is the leader of cluster ${cluster_id}: ${votes}.`,
        ...afterLeaving(name, record, cluster?.lost),
      ].join('\n'),
  }).finally(() => cluster?.close());
}
