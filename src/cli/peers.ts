import type { Command } from 'commander';
import {
  type ClusterSpec,
  leaderOf,
  leaderProblem,
  OpStateStore,
  observeWithRetry,
  problemError,
  type RaftServer,
} from '../cluster/index.js';
import { type Environment, withCluster } from '../environment/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import { type Paint, paintFor, plain } from '../schema/index.js';
import { deployed } from './day-two.js';
import { environmentCommand, withExitCodes } from './exit.js';
import { type Cell, table } from './render/table.js';

/** `quorate node peers ENV`: shows the Raft configuration, with slot and zone of each server from the platform. */
export function peersCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('peers')
    .option('--json', 'print it as JSON', false)
    .action(async (name: string, { json }: { json: boolean }) => {
      const { environment, spec } = await deployed(io.cwd, name);
      const report = await readPeers(environment, spec);
      io.print(json ? JSON.stringify(report, null, 2) : renderPeers(report, paintFor(io.interactive, io.env)));
    });
  return withExitCodes(command, { 0: 'shown', 1: 'failed, or no node is active' });
}

/** One server of the Raft configuration. Values from its machine are null if that is gone or does not answer. */
export interface Peer extends RaftServer {
  readonly slot: string | null;
  readonly zone: string | null;
  readonly leader: boolean;
  readonly applied_index: number | null;
  /** Log entries behind the leader. */
  readonly lag: number | null;
}

/** What `quorate node peers --json` prints. */
interface PeersReport {
  readonly environment: string;
  readonly leader: string;
  readonly peers: readonly Peer[];
}

/**
 * Reads the Raft configuration from the active node, with the role observer. A standby might answer with outdated
 * state.
 *
 * @throws QuorateError `QRT-NO-LEADER` or `QRT-LEADER-UNKNOWN`
 */
async function readPeers(environment: Environment, spec: ClusterSpec): Promise<PeersReport> {
  return await withCluster(environment, spec, async (access) => {
    const observation = await observeWithRetry(
      { ...access, reader: 'observer' },
      spec,
      await new OpStateStore(access.store).read(),
    );
    const { nodes, observed } = observation;
    const active = leaderOf(observation);
    if (!active) throw problemError(leaderProblem(observed, environment.name, 'only the active node knows the peers'));
    const client = await access.logins.as('observer', active.machine.address);
    const [servers, autopilot] = await Promise.all([
      client.raft.configuration(),
      client.autopilot.state().catch(() => null),
    ]);
    const head = active.status?.engine.applied_index ?? null;
    const peers = servers.map(({ node_id, address, voter, leader }): Peer => {
      const node = nodes.find(({ machine }) => machine.id === node_id);
      const index = node?.status?.engine.applied_index ?? null;
      return {
        id: node_id,
        slot: node?.machine.slot ?? null,
        zone: node?.machine.zone ?? null,
        address,
        leader,
        voter,
        healthy: autopilot?.servers[node_id]?.healthy ?? null,
        applied_index: index,
        lag: index === null || head === null ? null : Math.max(0, head - index),
      };
    });
    return { environment: environment.name, leader: active.machine.id, peers };
  });
}

/** The Raft configuration as a table. */
export function renderPeers({ peers }: PeersReport, paint: Paint = plain): string {
  const rows = peers.map((peer) => [
    peer.id,
    peer.slot ?? '-',
    peer.zone ?? '-',
    peer.address,
    peer.leader ? 'leader' : 'follower',
    peer.voter ? 'voter' : 'non-voter',
    health(peer),
    peer.lag === null ? '-' : `${peer.lag} behind`,
  ]);
  return table(['NODE', 'SLOT', 'ZONE', 'ADDRESS', 'STATE', 'VOTE', 'HEALTH', 'LOG'], rows, paint).join('\n');
}

function health({ healthy }: Peer): Cell {
  if (healthy === null) return '-';
  return healthy ? { text: 'healthy', colour: 'green' } : { text: 'unhealthy', colour: 'red' };
}
