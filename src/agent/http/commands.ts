import { probeProtection } from '../../object-storage/s3/protection.js';
import {
  admission,
  admittedNetworks,
  bucketProbeRequest,
  ceremonyRequest,
  configureRequest,
  drainRequest,
  enrolment,
  holdRequest,
  initRequest,
  initWithdrawal,
  joinRequest,
  operatorsRequest,
  outboundRequest,
  peerKeys,
  QuorateError,
  recordRequest,
  recoveryRequest,
  releaseRequest,
  replicateRequest,
  restoreRequest,
  snapshotManifest,
  snapshotOffer,
  snapshotPieceRequest,
  snapshotRequest,
  successorsRequest,
  suspension,
  takeRequest,
  transitKeyRequest,
  transitTokenRequest,
  trialRequest,
  unsealRequest,
  uploadedPiece,
} from '../../protocol/index.js';
import { admit } from '../commands/admit.js';
import { ceremony } from '../commands/ceremony.js';
import { configure, enrol } from '../commands/configure.js';
import { forgetInitialization, initialization, initialize, withdrawInitialization } from '../commands/initialize.js';
import { join } from '../commands/join.js';
import { killAndRestart, leave, open, recover, restart, wipe } from '../commands/lifecycle.js';
import { logsCommand } from '../commands/logs.js';
import { testOutbound } from '../commands/outbound.js';
import { status } from '../commands/status.js';
import { startTrial, stopTrial } from '../commands/trial.js';
import { unseal } from '../commands/unseal.js';
import { builtInPlugins } from '../engine/plugins.js';
import { type ClientConnections, setClosing } from '../entry/connections.js';
import { followAdmission, whileAside } from '../entry/virtual-ip.js';
import { certificateRequest } from '../keys/keys.js';
import type { Node } from '../node.js';
import { writeOperators } from '../operators.js';
import { takeKeys } from '../peers/take-keys.js';
import { prepareTransit, transitToken } from '../seal/transit.js';
import { exchangedSnapshots } from '../snapshots/exchange.js';
import { replicate } from '../snapshots/keep-replicating.js';
import { recordFor, recordForEscrow } from '../snapshots/records.js';
import { drainSnapshots, servedSnapshots } from '../snapshots/serve.js';
import type { Route } from './router.js';

/**
 * The routes of the local API. Commands that change the node run one at a time; reads never wait for them.
 *
 * @param clients only where the node has a packet filter
 */
export function agentCommands(node: Node, clients?: ClientConnections): Route[] {
  const change: Change = (work) => (body, query) =>
    node.changes.run(() => {
      refuseWhileDiskHangs(node);
      return work(body, query);
    });
  const { machine_id } = node.identity;
  const everybody: Route[] = [
    { method: 'GET', path: '/v1/status', answer: (_, query) => status(node, query.get('engine') !== 'unasked') },
    { method: 'GET', path: '/v1/logs', answer: logsCommand(node) },
    {
      method: 'GET',
      path: '/v1/enrolment',
      answer: async () => ({ machine_id, csr: certificateRequest(node.home, machine_id) }),
    },
    { method: 'PUT', path: '/v1/enrolment', answer: change((body) => enrol(node, enrolment.parse(body))) },
    {
      method: 'PUT',
      path: '/v1/configuration',
      answer: change((body) => configure(node, configureRequest.parse(body))),
    },
    {
      method: 'PUT',
      path: '/v1/operators',
      answer: change(async (body) => writeOperators(node.home, operatorsRequest.parse(body).keys)),
    },
    {
      method: 'POST',
      path: '/v1/restart',
      answer: change((_, query) => whileAside(node, () => (query.has('kill') ? killAndRestart(node) : restart(node)))),
    },
    { method: 'POST', path: '/v1/leave', answer: change(() => whileAside(node, () => leave(node))) },
  ];
  if (node.identity.role === 'seal') return [...everybody, ...sealCommands(node, change)];
  return [...everybody, ...memberCommands(node, change), ...(clients ? clientCommands(clients, change) : [])];
}

/** A hold must begin and end on time, so only what changes the engine's configuration waits for other changes. */
function clientCommands(clients: ClientConnections, change: Change): Route[] {
  const path = '/v1/hold';
  return [
    {
      method: 'POST',
      path,
      answer: change(async (body) => ({ prepared: await clients.prepare(holdRequest.parse(body)) })),
    },
    { method: 'PUT', path, answer: () => clients.hold() },
    { method: 'GET', path: `${path}/active`, answer: async () => ({ active: await clients.awaitActive() }) },
    { method: 'DELETE', path, answer: (body) => clients.release(releaseRequest.parse(body).patience_ms) },
    {
      method: 'PUT',
      path: '/v1/suspended',
      answer: change((body) => clients.setSuspended(suspension.parse(body).suspended)),
    },
    {
      method: 'POST',
      path: '/v1/connections/drain',
      answer: change(async (body) => ({ open: await clients.drain(drainRequest.parse(body).close_idle) })),
    },
  ];
}

/** A change is written to the disk first, and the agent would hang with it. */
function refuseWhileDiskHangs({ faults, identity }: Node): void {
  if (!faults.has('disk')) return;
  throw new QuorateError(
    'QRT-DISK-HANGS',
    `the disk of ${identity.machine_id} does not answer, so nothing can be changed on it`,
    `Bring the disk back, then try again. If it does not come back, power the machine off: \`quorate heal ${identity.environment}\` replaces a machine that is off.`,
  );
}

type Change = (work: (body: unknown, query: URLSearchParams) => Promise<unknown>) => Route['answer'];

function memberCommands(node: Node, change: Change): Route[] {
  return [
    { method: 'GET', path: '/v1/init', answer: () => initialization(node) },
    { method: 'POST', path: '/v1/init', answer: change((body) => initialize(node, initRequest.parse(body))) },
    {
      method: 'DELETE',
      path: '/v1/init',
      answer: change(async (_, query) => forgetInitialization(node, query.get('operation'))),
    },
    {
      method: 'POST',
      path: '/v1/init/withdraw',
      answer: change((body) => withdrawInitialization(node, initWithdrawal.parse(body).operation)),
    },
    { method: 'GET', path: '/v1/plugins', answer: () => builtInPlugins(node.binary, node.home.root) },
    { method: 'POST', path: '/v1/outbound', answer: (body) => testOutbound(outboundRequest.parse(body)) },
    { method: 'POST', path: '/v1/bucket/probe', answer: (body) => probeProtection(bucketProbeRequest.parse(body)) },
    { method: 'PUT', path: '/v1/networks', answer: change((body) => admit(node, admittedNetworks.parse(body))) },
    { method: 'PUT', path: '/v1/peer-keys', answer: change((body) => takeKeys(node, peerKeys.parse(body))) },
    {
      method: 'POST',
      path: '/v1/trial',
      answer: (body) => {
        refuseWhileDiskHangs(node);
        return startTrial(node, trialRequest.parse(body));
      },
    },
    { method: 'DELETE', path: '/v1/trial', answer: () => stopTrial(node) },
    {
      method: 'POST',
      path: '/v1/join',
      answer: change(async (body) => {
        const request = joinRequest.parse(body);
        // Whatever became of the deploy that started a trial, no node joins beside its copy.
        await stopTrial(node);
        await join(node, request);
      }),
    },
    { method: 'POST', path: '/v1/open', answer: change(() => open(node)) },
    { method: 'POST', path: '/v1/ceremony', answer: change((body) => ceremony(node, ceremonyRequest.parse(body))) },
    { method: 'POST', path: '/v1/unseal', answer: change((body) => unseal(node, unsealRequest.parse(body))) },
    {
      method: 'PUT',
      path: '/v1/admitted',
      answer: change(async (body) => {
        const wasAdmitted = node.memory.get().admitted;
        const { admitted } = node.memory.update(admission.parse(body));
        await followAdmission(node);
        if (admitted !== wasAdmitted) await setClosing(node, !admitted);
      }),
    },
    {
      method: 'PUT',
      path: '/v1/successors',
      answer: change(async (body) => {
        node.successors = successorsRequest.parse(body).addresses;
      }),
    },
    {
      method: 'PUT',
      path: '/v1/recovery',
      answer: change((body) => {
        const { mode, takeovers } = recoveryRequest.parse(body);
        return recover(node, mode, takeovers);
      }),
    },
    { method: 'POST', path: '/v1/audit/drain', answer: () => node.audit.drain() },
    { method: 'POST', path: '/v1/snapshots/drain', answer: () => drainSnapshots(node) },
    { method: 'POST', path: '/v1/wipe', answer: change(() => whileAside(node, () => wipe(node))) },
    ...snapshotCommands(node),
  ];
}

/**
 * They may take long, and none but the restore changes more than which snapshots are kept. So they do not wait for each
 * other, and an engine that hangs during a restore can be restarted.
 */
function snapshotCommands(node: Node): Route[] {
  const snapshots = servedSnapshots(node);
  const exchanged = exchangedSnapshots(node);
  const path = '/v1/snapshots';
  return [
    { method: 'GET', path, answer: () => snapshots.list() },
    {
      method: 'POST',
      path: `${path}/verify`,
      answer: (body) => snapshots.verify(snapshotRequest.parse(body).id),
    },
    { method: 'POST', path: `${path}/hold`, answer: (body) => snapshots.hold(snapshotRequest.parse(body).id) },
    {
      method: 'GET',
      path: `${path}/piece`,
      answer: (_, query) => {
        const { id, offset } = snapshotPieceRequest.parse(Object.fromEntries(query));
        return snapshots.piece(id, offset);
      },
    },
    { method: 'PUT', path: `${path}/piece`, answer: (body) => node.replicas.addPiece(uploadedPiece.parse(body)) },
    { method: 'POST', path: `${path}/offer`, answer: (body) => node.replicas.offer(snapshotOffer.parse(body)) },
    { method: 'POST', path: `${path}/replicate`, answer: (body) => replicate(node, replicateRequest.parse(body)) },
    { method: 'POST', path: `${path}/delete`, answer: (body) => node.replicas.delete(snapshotRequest.parse(body).id) },
    { method: 'POST', path: `${path}/take`, answer: (body) => exchanged.take(takeRequest.parse(body)) },
    {
      method: 'POST',
      path: `${path}/record`,
      answer: async (body) => {
        const { sealed_keys, for_escrow } = recordRequest.parse(body);
        return { record: await (for_escrow ? recordForEscrow : recordFor)(node, sealed_keys) };
      },
    },
    { method: 'POST', path: `${path}/fetch`, answer: (body) => exchanged.fetch(snapshotManifest.parse(body)) },
    {
      method: 'POST',
      path: `${path}/restore`,
      answer: (body, _, gone) => exchanged.restore(restoreRequest.parse(body), gone),
    },
  ];
}

function sealCommands(node: Node, change: Change): Route[] {
  return [
    {
      method: 'PUT',
      path: '/v1/transit',
      answer: change((body) => prepareTransit(node, transitKeyRequest.parse(body).key_name)),
    },
    {
      method: 'POST',
      path: '/v1/transit/token',
      answer: change((body) => transitToken(node, transitTokenRequest.parse(body).machine_id)),
    },
  ];
}
