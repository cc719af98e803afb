import { X509Certificate } from 'node:crypto';
import * as z from 'zod';
import type { Convergence, JobContext } from '../../cluster/index.js';
import { converge, correctSettings, leaderAddress, membersOf } from '../../cluster/index.js';
import { caKeyLost } from '../../custody/index.js';
import { type Environment, enrolSealServer, publishAuthorities } from '../../environment/index.js';
import { waitUntil } from '../../lib/index.js';
import { QuorateError } from '../../schema/index.js';
import { type EnvironmentStore, encodeJson, readDocument } from '../../state/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';
import { certify, type RenewedCertificate } from './renew.js';

/** State of a rollover of the CAs after one run of the command. */
export interface RolloverTurn {
  /** `trusted`: all trust old and new CAs, and the old ones still sign; `done`: the old ones are forgotten. */
  readonly state: 'trusted' | 'done';
  readonly nodes: readonly RenewedCertificate[];
}

/**
 * One of the two runs that replace both CAs. The first makes new CAs, which all nodes then
 * trust beside the old ones. It ends there, because clients elsewhere have to be told before any node shows a
 * certificate from a new CA. The second run renews the certificates of all nodes and forgets the old
 * CAs. A run that was interrupted can be repeated.
 *
 * When the CAs have expired nobody trusts them any more, and one run does both.
 */
export function rolloverJob(environment: Environment): Preparation<RolloverTurn> {
  return async (context): Promise<Job<RolloverTurn>> => {
    const record = await readRollover(context.access.store);
    if (isRebuilding(record)) throw halfRebuilt(context.spec.environment);
    const turn: Turn = { environment, nodes: [] };
    const isSecond = record !== undefined && record.state !== 'trusting';
    const steps = isSecond ? second(turn, record, context) : first(turn, context);
    const expired = !isSecond && (await hasExpired(context));
    return {
      steps: expired
        ? [makeAuthorities(), ...second(turn, { state: 'reissuing' }, context, restartAll(context))]
        : steps,
      conclude: async ({ access }) => {
        const left = await readRollover(access.store);
        return { state: left === undefined ? 'done' : 'trusted', nodes: turn.nodes };
      },
    };
  };
}

/** Time for an election, and for an engine that starts while others do. */
const LEADER_MS = 20_000;

interface Turn {
  readonly environment: Environment;
  nodes: RenewedCertificate[];
}

function first(turn: Turn, context: JobContext): JobStep[] {
  return [
    makeAuthorities(),
    ...certifyAll(turn, context, 'it trusts the new CAs and the old ones, which still sign'),
    mend('the engine accepts logins with certificates of both CAs'),
    restart('an engine reads the CAs of its seal server only when it starts'),
    note('trusted', 'every node trusts both'),
  ];
}

function second(
  turn: Turn,
  { state }: Pick<Rollover, 'state'>,
  context: JobContext,
  before: readonly JobStep[] = [],
): JobStep[] {
  const reissue: JobStep[] = [
    {
      step: { type: 'sign-with-new-authorities' },
      reason: 'all nodes trust them',
      run: async ({ access }) => {
        await noteRollover(access.store, 'reissuing');
        await access.signer.signWithNewest();
      },
    },
    ...certifyAll(turn, context, 'its own key, which never leaves it, is certified by the new CA'),
  ];
  return [
    ...(state === 'dropping' ? [] : reissue),
    {
      step: { type: 'forget-old-authorities' },
      reason: 'no node uses a certificate from them any more',
      run: async ({ access }) => {
        await noteRollover(access.store, 'dropping');
        await access.signer.dropOldAuthorities();
        // The current connections show certificates from the old CAs.
        await access.logins.close();
      },
    },
    ...certifyAll(turn, context, 'it trusts the new CAs alone'),
    ...before,
    mend('the engine no longer accepts logins with certificates of the old CAs'),
    restart('an engine trusts the old CAs of its seal server until it restarts'),
    {
      step: { type: 'end-rollover' },
      reason: 'only the new CAs are left',
      run: ({ access }) => endRollover(access.store),
    },
  ];
}

function makeAuthorities(): JobStep {
  return {
    step: { type: 'make-authorities' },
    reason: 'one for nodes and one for operators; the old ones still sign',
    run: async ({ access }) => {
      await noteRollover(access.store, 'trusting');
      await access.signer.addAuthorities();
      await access.logins.close();
    },
  };
}

function certifyAll(turn: Turn, { spec }: JobContext, reason: string): JobStep[] {
  const members = membersOf(spec).map(
    (member): JobStep => ({
      step: { type: 'certify', node: member.machine_id },
      reason,
      run: async ({ access, lock }) => {
        await lock.assertHeld();
        const renewed = await certify(access, spec, member);
        turn.nodes = [...turn.nodes.filter(({ node }) => node !== renewed.node), renewed];
      },
    }),
  );
  const others: JobStep = {
    step: { type: 'certify-others' },
    reason,
    run: async () => {
      await enrolSealServer(turn.environment);
      await publishAuthorities(turn.environment);
    },
  };
  return [...members, others];
}

function mend(reason: string): JobStep {
  return {
    step: { type: 'mend-settings' },
    reason,
    run: async (ctx) => {
      // Connections are new, and an engine that reads its certificates again may take a moment.
      await leaderAddress(ctx);
      await correctSettings(ctx);
    },
  };
}

function restart(reason: string): JobStep {
  return {
    step: { type: 'restart-where-needed' },
    reason,
    run: async (ctx: Convergence) => void (await converge(ctx)),
  };
}

/**
 * Restarts every engine without looking whether the others serve. When everything has expired, no operator can log in
 * to see that, and no client is served. Share holders, too, need engines that reach their seal.
 */
function restartAll({ spec }: JobContext): JobStep[] {
  return membersOf(spec).map(({ machine_id }) => ({
    step: { type: 'restart', node: machine_id },
    reason: 'clients refuse expired certificates, and the engine has to trust its seal again',
    run: async ({ access, signal }) => {
      const agent = await access.platform.agent(machine_id);
      if (!(await agent.status()).configuration.restart_needed) return;
      await agent.restart();
      const serves = async () => ((await agent.status()).engine.sealed === false ? true : undefined);
      await waitUntil(serves, { deadlineMs: LEADER_MS, intervalMs: 300, signal });
    },
  }));
}

function note(state: Rollover['state'], reason: string): JobStep {
  return { step: { type: 'note-authorities', state }, reason, run: ({ access }) => noteRollover(access.store, state) };
}

/** Whether the server CA that signs has expired: then no node has a certificate that anybody accepts. */
async function hasExpired({ access }: JobContext): Promise<boolean> {
  const [signing = ''] = (await access.signer.authorities()).server;
  return Date.parse(new X509Certificate(signing).validTo) < Date.now();
}

const KEY = 'cluster/rollover';

/**
 * Progress of a rollover: the new CAs are being made known to the nodes (`trusting`), are known to all
 * (`trusted`), sign new certificates for the nodes (`reissuing`), or the old ones are being forgotten (`dropping`).
 */
const rollover = z.object({
  state: z.enum(['trusting', 'trusted', 'reissuing', 'dropping']),
  since: z.string(),
  /** Set by the rebuild of a lost store, which takes the place of the first run. */
  keys_lost: z.literal(true).optional(),
});
export type Rollover = z.infer<typeof rollover>;

/** Undefined while none is in progress. */
export async function readRollover(store: EnvironmentStore): Promise<Rollover | undefined> {
  return await readDocument(store, KEY, rollover);
}

/** Whether the rebuild of a lost store has begun and not ended. */
export function isRebuilding(record: Rollover | undefined): boolean {
  return record?.keys_lost === true && record.state === 'trusting';
}

/** For the plan of a new machine. @throws QuorateError `QRT-CA-KEY-LOST`, or `QRT-ADOPT` during a rebuild */
export async function assertMayCertify(store: EnvironmentStore, environment: string): Promise<void> {
  const record = await readRollover(store);
  if (record?.keys_lost) throw isRebuilding(record) ? halfRebuilt(environment) : caKeyLost(environment);
}

function halfRebuilt(environment: string): QuorateError {
  const fix = `Continue with \`quorate adopt ${environment} --in-place\`.`;
  return new QuorateError('QRT-ADOPT', `the store of ${environment} is only partly rebuilt`, fix);
}

export async function noteRollover(
  store: EnvironmentStore,
  state: Rollover['state'],
  more: Pick<Rollover, 'keys_lost'> = {},
): Promise<void> {
  const { since = new Date().toISOString() } = (await readRollover(store)) ?? {};
  await store.put(KEY, encodeJson({ state, since, ...more }));
}

export function endRollover(store: EnvironmentStore): Promise<void> {
  return store.delete(KEY);
}
