// The plan of a takeover, before there is a node or a store.
import type { InPlaceRecord, OldInstallation } from '../../../cluster/index.js';
import { HostShell } from '../../../drivers/index.js';
import { describeStep, type Host, QuorateError } from '../../../schema/index.js';
import type { ForeseenStep } from '../../job/run.js';
import { installationClient } from '../installation/client.js';
import type { Installation } from '../installation/installation.js';
import { findInstallation } from '../installation/read.js';
import { leavingOrder, votesAfter } from '../mixed-cluster.js';

/** A server of the stack. */
export interface ListedServer {
  readonly host: Host;
  /** Its own address. */
  readonly ip: string;
}

/** What will be recorded of the old installation, and the steps. Changes nothing. */
export async function planTakeover(
  project: string,
  environment: string,
  listed: readonly ListedServer[],
  token: string,
) {
  const read = listed.map(async (server) => {
    const installation = await HostShell.on(server.host, { project }, findInstallation);
    return installation ? [{ ...server, installation }] : [];
  });
  const found = (await Promise.all(read)).flat();
  const [first] = found;
  if (first === undefined)
    throw new QuorateError(
      'QRT-ADOPT',
      'no server runs Vault or OpenBao',
      `Create a new cluster: quorate deploy ${environment}.`,
    );
  const { engine, seal, api } = first.installation;
  const client = installationClient({ host: first.host, project }, api, token);
  try {
    const peers = await client.raft.configuration();
    const servers = found.map(({ ip, installation }) => ({
      ...recordOf(ip, installation),
      raftAddress: peers.find(({ node_id }) => node_id === installation.nodeId)?.address,
    }));
    const record: InPlaceRecord = { engine, seal, autopilot: await client.autopilot.configuration(), servers };
    return { record, steps: takeoverSteps(environment, listed, servers, (await client.autopilot.state()).leader) };
  } finally {
    await client.close();
  }
}

function recordOf(
  ip: string,
  { unit, binary, configPaths, raftPath, nodeId, api, certificate }: Installation,
): OldInstallation {
  return { ip, unit, binary, configPaths, raftPath, nodeId, api, certFile: certificate?.certFile ?? null };
}

function takeoverSteps(
  environment: string,
  listed: readonly ListedServer[],
  old: readonly OldInstallation[],
  leader: string,
): ForeseenStep[] {
  const members = old.map(({ nodeId: id, ip: address }) => ({ id, address, voter: true, healthy: true }));
  const nodes = listed.map(({ ip }) => ({ id: `node on ${ip}`, address: ip }));
  const hosts = Object.fromEntries([...members, ...nodes].map(({ id, address }) => [id, address]));
  const [view, joined] = [{ members, hosts, leader }, nodes.map(({ id }) => id)];
  const order = leavingOrder(
    view,
    members.map(({ id }) => id),
  );
  return [
    {
      step: `create an empty node on ${listed.map(({ host }) => host.address).join(', ')}`,
      reason: 'a deploy of the stack; the old installation keeps its port',
    },
    { step: 'join the nodes one at a time, verify them, and take a snapshot', reason: votesAfter(view, {}) },
    { step: 'let the nodes vote', reason: votesAfter(view, { joined }) },
    ...order.map((id, index) => {
      const server = listed.find(({ ip }) => ip === hosts[id])?.host.address ?? id;
      const unit = old.find(({ nodeId }) => nodeId === id)?.unit ?? id;
      const votes = votesAfter(view, { joined, left: order.slice(0, index + 1) });
      return {
        step: describeStep({ type: 'take-over-server', server, unit }),
        reason: id === leader ? `leadership moves; ${votes}` : votes,
      };
    }),
    { step: describeStep({ type: 'set-up-logins', environment }), reason: 'the shares stay with their holders' },
  ];
}
