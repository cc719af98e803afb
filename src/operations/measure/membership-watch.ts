import { setTimeout as delay } from 'node:timers/promises';
import {
  type ClusterAccess,
  type ClusterSpec,
  CUT_OFF_CODE,
  type MachineView,
  membersOf,
  type OperationState,
} from '../../cluster/index.js';
import {
  failureOf,
  type MembershipSighting,
  type NodeMoment,
  type NodeSighting,
  SILENCE_MS,
} from '../../rollout-report/index.js';
import { SERVING_CODES, type Step } from '../../schema/index.js';
import { Throttle } from './throttle.js';

const INTERVAL_MS = 200;
/** While leadership moves, health requests hang for half a second: with a shorter deadline a live node seems silent. */
const HEALTH_MS = 2_000;

interface CheckInput {
  readonly machine: MachineView;
  readonly active: boolean;
  /** Null when unknown: no answer in time, or a standby without a leader. */
  readonly live: boolean | null;
  readonly version: string | null;
}

type Servers = readonly { readonly node_id: string; readonly voter: boolean }[];

/** Watches who is a member and who is the leader, without changing anything: batch tokens and reads only. */
export class MembershipWatch {
  readonly moments: MembershipSighting[] = [];
  readonly #throttle = new Throttle();
  #pause = new AbortController();
  #running = true;
  #watching: Promise<void> = Promise.resolve();
  #servers: Servers = [];
  /** When the latest poll that succeeded asked the nodes; before that, when the watch began. */
  #observedAt = 0;

  constructor(
    private readonly access: Pick<ClusterAccess, 'platform' | 'logins'>,
    private readonly signal: AbortSignal,
  ) {}

  start(): void {
    this.#observedAt = Date.now();
    this.#watching = this.#watch();
  }

  /** Adapts to the step that begins. */
  follow(step: Step): void {
    if (this.#throttle.follow(step)) this.#pause.abort();
  }

  /** Observes once more, then stops. */
  async stop(): Promise<void> {
    this.#running = false;
    this.#pause.abort();
    await this.#watching;
  }

  async #watch(): Promise<void> {
    while (!this.signal.aborted) {
      const last = !this.#running;
      this.#pause = new AbortController();
      await this.#throttle.time(() => this.#poll()).catch(() => undefined);
      if (last) return this.#noteGap(Date.now(), this.moments.at(-1)?.nodes);
      const signal = AbortSignal.any([this.signal, this.#pause.signal]);
      await delay(this.#throttle.pause(INTERVAL_MS), undefined, { signal }).catch(() => undefined);
    }
  }

  async #poll(): Promise<void> {
    const machines = (await this.access.platform.machines()).filter(
      ({ state }) => state === 'running' || state === 'unknown',
    );
    const at = Date.now();
    const sights = await Promise.all(machines.map((machine) => this.#sight(machine)));
    const before = this.#servers;
    const active = sights.find((sight) => sight.active)?.machine;
    if (active) {
      const client = await this.access.logins.as('observer', active.address);
      this.#servers = await client.raft.configuration({ signal: this.signal, deadlineMs: HEALTH_MS });
    }
    if (this.#servers.length === 0) return;
    const nodes = this.#nodes(sights, before);
    this.#noteGap(at, this.moments.at(-1)?.nodes ?? nodes);
    this.#observedAt = at;
    this.#note({ at, leader: active?.id ?? null, nodes });
  }

  /** While polls fail or hang, nothing is known about any node: the last moment must not seem to last. */
  #noteGap(now: number, nodes: readonly NodeSighting[] | undefined): void {
    if (nodes === undefined || now - this.#observedAt < SILENCE_MS) return;
    this.#note({ at: this.#observedAt, leader: null, nodes: nodes.map((node) => ({ ...node, live: null })) });
  }

  async #sight(machine: MachineView): Promise<CheckInput> {
    const unseen = { machine, active: false, version: null };
    if (machine.state === 'unknown' || this.#hasLeft(machine.id)) return { ...unseen, live: null };
    try {
      const client = await this.access.logins.connect('observer', machine.address);
      const { code, body } = await client.health({ signal: this.signal, deadlineMs: HEALTH_MS });
      return {
        machine,
        active: code === 200,
        live: code === CUT_OFF_CODE ? null : SERVING_CODES.has(code),
        version: body?.version ?? null,
      };
    } catch (error) {
      return { ...unseen, live: failureOf(error) === 'refused' ? false : null };
    }
  }

  /** Whether a node was removed from the cluster: its engine shuts down, and a request meanwhile would time out. */
  #hasLeft(id: string): boolean {
    const wasMember = this.moments.some(({ nodes }) =>
      nodes.some((node) => node.id === id && node.member !== 'outside'),
    );
    return wasMember && memberOf(this.#servers, id) === 'outside';
  }

  /** A node that seems down while its vote changes may be down only before or only after the change: unknown. */
  #nodes(sights: readonly CheckInput[], before: Servers): NodeSighting[] {
    const gone = this.#servers.filter(({ node_id }) => !sights.some(({ machine }) => machine.id === node_id));
    return [
      ...sights.map(({ machine: { id, host }, live, version }) => {
        const member = memberOf(this.#servers, id);
        const changed = before.length > 0 && memberOf(before, id) !== member;
        return {
          id,
          member,
          live: changed && !live ? null : live,
          version: version ?? this.#versionOf(id),
          ...(host && { host }),
        };
      }),
      ...gone.map(({ node_id: id }) => ({ id, member: memberOf(this.#servers, id), live: false, version: null })),
    ];
  }

  #versionOf(id: string): string | null {
    return this.moments.at(-1)?.nodes.find((node) => node.id === id)?.version ?? null;
  }

  /** Records a moment only if it differs from the last one. */
  #note(moment: MembershipSighting): void {
    const before = this.moments.at(-1);
    if (before && JSON.stringify({ ...before, at: 0 }) === JSON.stringify({ ...moment, at: 0 })) return;
    this.moments.push(moment);
  }
}

function memberOf(servers: Servers, id: string): NodeMoment['member'] {
  const server = servers.find(({ node_id }) => node_id === id);
  if (!server) return 'outside';
  return server.voter ? 'voter' : 'non-voter';
}

/** A change of the cluster's members, as machine ids. */
export interface MembershipChange {
  /** Members after the last deploy that completed. */
  readonly established: readonly string[];
  readonly leaving: readonly string[];
  readonly desired: readonly string[];
}

/** How a deploy changes the members of an existing cluster; null for the first deploy, and without a change. */
export function membershipChange(
  { established }: Pick<OperationState, 'established'>,
  spec: Pick<ClusterSpec, 'members'>,
): MembershipChange | null {
  if (established === null || established.length === 0) return null;
  const desired = membersOf(spec as ClusterSpec).map(({ machine_id }) => machine_id);
  const leaving = established.filter((id) => !desired.includes(id));
  const coming = desired.filter((id) => !established.includes(id));
  return leaving.length + coming.length === 0 ? null : { established, leaving, desired };
}
