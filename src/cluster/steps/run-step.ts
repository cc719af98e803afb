import { engineCapabilities, makeWayForConfigured } from '../../engine/index.js';
import { type AutopilotSettings, PORTS, type Step } from '../../schema/index.js';
import type { HookRun } from '../execute/hook-run.js';
import { coreMounts } from '../execute/plugins-in-use.js';
import { formerSharesFor } from '../keys/shares.js';
import { autopilotChange } from '../model/index.js';
import { namespaceWarning } from '../namespaces.js';
import { giveSealKey, rotateSealKey } from '../peer-seal/give.js';
import { ExternalCheck } from '../restore/external/check.js';
import { externalLines } from '../restore/external/effects.js';
import { restoreSnapshot } from '../restore/restore-snapshot.js';
import { ensureLocal, findStored } from '../snapshots/stored.js';
import { membersOf } from '../spec/cluster-spec.js';
import { configure, renewSealToken } from './configure.js';
import { activeEngine, addressOf, type Convergence, type StepContext } from './context.js';
import { drainWithdrawn, restartDrained } from './drain.js';
import { whileHolding } from './hold-clients.js';
import { confirmKeys, initialize } from './initialize.js';
import { correctSettings } from './keep-settings.js';
import { awaitSetup, restartIfHung, stepDown } from './leadership.js';
import { demote, joinNonVoter, promote, remove } from './membership.js';
import { awaitOpenRequests } from './open-requests.js';
import { secure } from './secure.js';
import { assertSecretsSaved, leads, type SecretsCheck } from './unsaved-secrets.js';
import { unseal } from './unseal.js';
import { prove } from './verify-write.js';

/** Carries out one step. Every step first looks whether its effect is there, so that it can be repeated. */
export async function runStep(context: HookContext, step: Step): Promise<void> {
  const { platform } = context.access;
  switch (step.type) {
    case 'configure':
      return await configure(context, step.node);
    case 'initialize':
      return await initialize(context, step.node);
    case 'confirm-keys':
      return await confirmKeys(context, step.clusterId);
    case 'open':
      return await (await platform.agent(step.node)).open();
    case 'secure':
      return await secure(context, step.node);
    case 'keep-settings':
      return await correctSettings(context);
    case 'join':
      return await join(context, step.node, step.leader, step.nonVoter);
    case 'unseal':
      return await unseal(context, step.node);
    case 'start':
      await renewSealToken(context, step.node);
      return await (await platform.agent(step.node)).restart();
    case 'restart':
      return await restart(context, step.node);
    case 'wake':
      if (step.ifHung) return await restartIfHung(context, step.node);
      return await (await platform.agent(step.node)).restart();
    case 'reset':
      return await reset(context, step.node, step.member);
    case 'hold':
    case 'release':
    case 'settle':
      return await setAutopilot(context, autopilotChange(step));
    case 'prove':
      return await prove(context, step.node);
    case 'admit':
      return await (await platform.agent(step.node)).setAdmitted(true);
    case 'follow':
      return await (await platform.agent(step.node)).follow();
    case 'withdraw':
      return await (await platform.agent(step.node)).setAdmitted(false);
    case 'promote':
      return await promote(context, step.node);
    case 'demote':
      await checkBeforeStepDown(context, step.beforeStepDownOf);
      return await demote(context, step.node);
    case 'step-down':
      return await moveLeadership(context, step);
    case 'remove':
      await checkBeforeStepDown(context, step.beforeStepDownOf);
      await drainWithdrawn(context, [step.node]);
      if (!step.isLeader) return await remove(context, step.node, step);
      await awaitOpenRequests(context, step.node, await activeEngine(context));
      return await whileHolding(context, {
        leader: step.node,
        prepare: async (unheld) => () => remove(unheld, step.node, step),
      });
    case 'sweep':
      return await platform.sweep(step.node);
    case 'snapshot':
      return await context.secrets.snapshot(context, `before ${step.rollout}`);
    case 'try-version':
      return await tryVersion(context, step.from);
    case 'restore':
      context.secrets.forget();
      return await restore(context, step.snapshot);
    case 'hook':
      return startHook(context, step.rollout);
    case 'intend':
    case 'roll-back':
    case 'wait':
      return;
    case 'migrate-seal':
      return await migrateSeal(context, step);
    case 'give-seal-key':
      return await giveSealKey(context, step.nodes);
    case 'rotate-seal-key':
      return await rotateSealKey(context, step.from, step.nodes);
    case 'record-seal':
      await context.access.sealed.apply({ event: 'migrated', seal: step.seal });
      return;
  }
}

async function restart(context: StepContext, id: string): Promise<void> {
  const isLeader = await leads(context, await addressOf(context, id));
  if (isLeader) {
    await assertSecretsSaved(context);
    await warnOfNamespaces(context);
    await awaitOpenRequests(context, id, await activeEngine(context));
  }
  await restartDrained(context, id, isLeader);
}

async function moveLeadership(
  context: HookContext,
  step: Extract<Step, { readonly type: 'step-down' }>,
): Promise<void> {
  await context.secrets.assertSaved(context);
  await Promise.all([warnOfNamespaces(context), nameSuccessors(context, step.node)]);
  if (await stepDown(context, step.node, step.redirectsTo)) await awaitSetup(context);
}

/** Runs the checks that can take minutes, or refuse, while the cluster still tolerates the loss of a server. */
async function checkBeforeStepDown(context: HookContext, leader: string | undefined): Promise<void> {
  if (leader === undefined) return;
  await drainWithdrawn(context);
  await awaitOpenRequests(context, leader, await activeEngine(context));
  await context.secrets.prepare(context);
}

async function warnOfNamespaces(context: StepContext): Promise<void> {
  const warning = await namespaceWarning(context);
  if (warning !== null) context.progress(warning);
}

/** A node whose engine cannot forward to the next leader relays clients that others redirect to it. */
async function nameSuccessors(context: StepContext, id: string): Promise<void> {
  const agent = await context.access.platform.agent(id);
  const { release } = (await agent.status()).engine;
  if (release === null || release.name === context.spec.engine.name) return;
  await agent.setSuccessors(membersOf(context.spec).map(({ address }) => address));
}

/** Tries the new version on the newest snapshot: the one that was taken before this rollout, or a later one. */
async function tryVersion(context: HookContext, from: string | undefined): Promise<void> {
  const { manifest } = await findStored(context.access, 'latest');
  await context.tryVersion(manifest, { ...context, from, core: await coreMounts(await activeEngine(context)) });
}

async function restore(context: HookContext, snapshotId: string): Promise<void> {
  const { manifest } = await findStored(context.access, snapshotId);
  await ensureLocal(context.access, manifest);
  const former = await formerSharesFor(context.access, manifest);
  const check = new ExternalCheck(context, manifest);
  await check.before(() => restoreSnapshot(context, { manifest, former }));
  for (const line of externalLines(await check.finish())) context.progress(line, 'notice');
}

/** Changes autopilot settings; what is not named keeps its value. Durations go to the engine as whole seconds. */
export async function setAutopilot(context: StepContext, settings: Partial<AutopilotSettings>): Promise<void> {
  const engine = await activeEngine(context);
  const { cleanupDeadServers, maxTrailingLogs, minQuorum } = settings;
  await engine.autopilot.configure({
    ...(cleanupDeadServers === undefined ? {} : { cleanup_dead_servers: cleanupDeadServers }),
    ...(maxTrailingLogs === undefined ? {} : { max_trailing_logs: maxTrailingLogs }),
    ...(minQuorum === undefined ? {} : { min_quorum: minQuorum }),
    ...seconds('server_stabilization_time', settings.serverStabilizationTime),
    ...seconds('last_contact_threshold', settings.lastContactThreshold),
    ...seconds('dead_server_last_contact_threshold', settings.deadServerLastContactThreshold),
  });
}

function seconds<N extends string>(name: N, value: number | undefined): Partial<Record<N, string>> {
  return value === undefined ? {} : ({ [name]: `${value}s` } as Record<N, string>);
}

/** The context of steps in a convergence: nothing else runs a hook. */
type HookContext = Convergence & { readonly hook: HookRun; readonly secrets: SecretsCheck };

/** Starts the user's hook; the operation continues looking after the cluster until it ends. */
function startHook({ access, spec, hook, progress }: HookContext, rollout: string): void {
  const { hook: wanted } = spec;
  if (wanted === null) throw new Error('a hook is started only where the stack has one');
  hook.start(rollout, (signal) => access.runHook(wanted, variablesOf(spec), { signal, progress }));
}

/** What the hook is told of the rollout; nothing of it is secret. */
function variablesOf(spec: StepContext['spec']): Readonly<Record<string, string>> {
  return {
    QUORATE_ENVIRONMENT: spec.environment,
    QUORATE_ENGINE: spec.engine.name,
    QUORATE_VERSION: spec.engine.version,
    QUORATE_NODES: membersOf(spec)
      .map(({ machine_id, address }) => `${machine_id}=${address}`)
      .join(' '),
    ...(spec.balancer_address !== null && {
      QUORATE_BALANCER: spec.balancer_address,
      QUORATE_PORT: String(spec.port ?? PORTS.api),
    }),
  };
}

/** Asks a closed, empty node to join the cluster of this leader. */
async function join(context: StepContext, id: string, leader: string, nonVoter: boolean): Promise<void> {
  const { platform, logins } = context.access;
  const address = await addressOf(context, leader);
  const { engine, takeovers } = await (await platform.agent(leader)).status();
  const leading = engine.release;
  const { auditByApi } = engineCapabilities(context.spec.engine);
  if (leading !== null && engineCapabilities(leading).auditByApi && !auditByApi) {
    await makeWayForConfigured(await logins.as('configure', address));
  }
  const agent = await platform.agent(id);
  const ask = () =>
    agent.join({ leader: { id: leader, address }, non_voter: nonVoter, ...(takeovers && { takeovers }) });
  await (nonVoter ? joinNonVoter(context, ask) : ask());
}

/**
 * Starts the node with the stack's seal, for which it gets a token of its own if it needs one. A node that has this
 * seal already is restarted, too: an engine checks only at its start whether the storage has to be migrated.
 */
export async function migrateSeal(
  context: StepContext,
  { node, from, to }: Extract<Step, { readonly type: 'migrate-seal' }>,
): Promise<void> {
  const isLeader = await leads(context, await addressOf(context, node));
  if (isLeader) {
    await assertSecretsSaved(context);
    await awaitOpenRequests(context, node, await activeEngine(context));
  }
  await configure(context, node);
  const agent = await context.access.platform.agent(node);
  if (from !== to && !(await agent.status()).configuration.restart_needed) return;
  const restart = () => agent.restart();
  await (isLeader ? whileHolding(context, { leader: node, prepare: async () => restart }) : restart());
}

/**
 * Stops and wipes a node, then removes it from raft if it is a member: in this order, or it would join itself again.
 */
export async function reset(context: StepContext, id: string, member: boolean): Promise<void> {
  await (await context.access.platform.agent(id)).wipe();
  if (member) await (await activeEngine(context)).raft.removePeer(id);
}
