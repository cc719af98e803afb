import { chmodSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { socketPath } from '../lib/runtime-directory.js';
import { Serializer } from '../lib/serialize.js';
import {
  AGENT_SOCKET,
  identityDocument,
  imageManifest,
  listenerOf,
  MACHINE_LAYOUT,
  type MachineLayout,
  reasonOf,
  servicesLayout,
} from '../protocol/index.js';
import { auditCommands } from './audit/commands.js';
import { keepArchiving, keepAuditBounded, keepShipping } from './audit/keep.js';
import { AuditRelay } from './audit/relay.js';
import { continueAuditFiles } from './audit/server-files.js';
import { AuditShipper } from './audit/ship.js';
import { keepPublishing } from './aws/keep-publishing.js';
import { keepCheckingBackground } from './background/keep-checking.js';
import { keepRenewing } from './certificate/renew.js';
import { keepCheckingServed } from './certificate/served.js';
import { keepFollowingPair } from './certificate/server-pair.js';
import { cloudOf, giveEngineItsTokens } from './cloud.js';
import { bootOnceWritable } from './commands/lifecycle.js';
import { removeLeftoverTrial, trialSocket } from './commands/trial.js';
import { engineVariables, useCompanyNetwork } from './company-network.js';
import { keepTryingDisk } from './disk/disk-watch.js';
import { ChildSupervisor } from './engine/child-supervisor.js';
import { OwnEngine } from './engine/own-engine.js';
import { UnitSupervisor } from './engine/unit-supervisor.js';
import { ClientConnections } from './entry/connections.js';
import { prepareKeepalived } from './entry/service.js';
import { followAdmission } from './entry/virtual-ip.js';
import { GuardThread } from './guard/thread.js';
import { type AgentHome, agentHome, machineHome } from './home.js';
import { agentCommands } from './http/commands.js';
import { divert, probeServer, tls } from './http/probe.js';
import { redirectedServer } from './http/redirected.js';
import { relayToEngine } from './http/relay.js';
import { dispatch } from './http/router.js';
import { ensureKeys } from './keys/keys.js';
import { agentLog, whileWritable } from './log.js';
import { keepPolling, type Node } from './node.js';
import { ensureOperators } from './operators.js';
import { answerHardwareCommand } from './peers/hardware-command.js';
import { HeldKeys } from './peers/held-keys.js';
import { keepKeys, PeerPorts } from './peers/keep-keys.js';
import { ProcessMemory, RamfsMemory } from './peers/key-memory.js';
import { answerAdmitCommand } from './prepare/networks.js';
import { awaitKey, prepareMachine } from './prepare/prepare.js';
import { GivenShares } from './seal/given-shares.js';
import { renewMinter, unsealServer } from './seal/transit.js';
import { keepCopying } from './snapshots/keep-copying.js';
import { keepReplicating } from './snapshots/keep-replicating.js';
import { keepTaking } from './snapshots/keep-taking.js';
import { Replicas } from './snapshots/replicas.js';
import { keepCheckingRecords } from './snapshots/unrecorded.js';
import { AgentMemory, inForce, signatureOf } from './state.js';
import { systemReader } from './system.js';
import { NodeFaults } from './watch/faults.js';
import { handOver } from './watch/hand-over.js';
import { keepWatching } from './watch/keep-watching.js';
import { haltIfSuperseded, keepWatchingSites } from './watch/sites.js';

const SEAL_WATCH_MS = 2_000;
/** A token lasts for 32 days. */
const RENEWAL_MS = 24 * 3_600_000;

/** Where an agent runs: as a process beside others, or as a service of systemd. */
interface AgentRuntime {
  readonly home: AgentHome;
  /** Only where systemd runs the node. */
  readonly layout?: MachineLayout;
}

/** Runs the agent of a machine until SIGTERM. */
async function main({ home, layout }: AgentRuntime): Promise<void> {
  const programs = dirname(fileURLToPath(import.meta.url));
  const image = join(programs, '..');
  const identity = identityDocument.parse(JSON.parse(readFileSync(home.identity, 'utf8')));
  const manifest = imageManifest.parse(JSON.parse(readFileSync(join(image, 'manifest.json'), 'utf8')));
  const faults = new NodeFaults();
  const log = agentLog(
    identity.machine_id,
    whileWritable(() => !faults.has('disk')),
  );
  const memory = new AgentMemory(home);
  const binary = join(image, manifest.engine.file);
  // Machines that are processes share 127.0.0.1, and each has a loopback address of its own.
  const transit = listenerOf(identity.address, 'transit');
  const peerKeys = layout
    ? new HeldKeys(home, new RamfsMemory(layout.keys), { ...transit, host: '127.0.0.1' })
    : new HeldKeys(home, new ProcessMemory(), transit);
  const signature = () => signatureOf(inForce(memory.get()), { home, peerKeys });
  const variables = () => engineVariables({ memory, identity, home });
  const node: Node = {
    home,
    identity,
    log,
    memory,
    binary,
    plugins: (manifest.plugins ?? []).map((plugin) => ({ ...plugin, file: join(image, plugin.file) })),
    supervisor: layout
      ? new UnitSupervisor(home, layout, signature, variables)
      : new ChildSupervisor(binary, home, log, signature, variables, () => !faults.affectDisk),
    template: readFileSync(join(image, 'templates', 'engine.hcl.hbs'), 'utf8'),
    engine: new OwnEngine(home, identity),
    version: manifest.digest.slice(7, 19),
    ...(layout && { system: systemReader(manifest) }),
    snapshots: null,
    replicas: new Replicas(home),
    changes: new Serializer(),
    faults,
    copying: new Serializer(),
    renewalFailure: null,
    successors: [],
    audit: new AuditShipper({ home, identity, memory, log }),
    shares: new GivenShares(),
    peerKeys,
  };
  useCompanyNetwork(node);
  ensureKeys(home, identity.machine_id);
  ensureOperators(home, identity);
  await followAdmission(node);
  // Machines that are processes share one directory of snapshots.
  const replicates = layout !== undefined;
  const ports = new PeerPorts(node, replicates);
  peerKeys.onArrival = () => ports.open();
  const { socket, showCertificate } = await serve(node, ports, layout);
  const refused = (reason: string) => log.warn({ reason }, 'the engine did not get its cloud credentials');
  const cloud = cloudOf(identity);
  if (cloud) await giveEngineItsTokens(cloud, refused);
  process.once('SIGTERM', () => void shutDown(node, socket, layout));
  await haltIfSuperseded(node);
  await bootOnceWritable(node);
  keepAuditBounded(node);
  if (identity.role === 'seal') keepUnsealed(node);
  else {
    keepTryingDisk(node);
    keepKeys(node, ports, layout?.verbs);
    removeLeftoverTrial(node);
    keepWatching(node, new GuardThread(node, programs, layout?.verbs ?? null));
    keepWatchingSites(node);
    keepPublishing(node);
    keepShipping(node);
    keepArchiving(node);
    keepRenewing(node, async () => {
      showCertificate();
      await node.supervisor.reload();
    });
    keepCheckingServed(node);
    keepFollowingPair(node);
    keepCheckingBackground(node);
    keepTaking(node);
    keepCopying(node);
    keepCheckingRecords(node);
    if (replicates) keepReplicating(node, ports);
  }
}

async function serve(node: Node, ports: PeerPorts, layout?: MachineLayout) {
  const ownSocket = layout && join(layout.run, AGENT_SOCKET);
  const clients = layout && new ClientConnections(node, layout.verbs);
  void clients?.endLeftoverHold();
  const relay = new AuditRelay(node.identity.environment, () => tls(node));
  const probe = probeServer(node);
  const showCertificate = () => {
    probe.setSecureContext(tls(node));
    ports.showCertificate();
  };
  const enrolmentChanged = (method: string, path: string): boolean => method === 'PUT' && path === '/v1/enrolment';
  const routes = [...agentCommands(node, clients), ...auditCommands(node, relay)];
  const api = createServer(async (request, response) => {
    await dispatch(routes, request, response);
    if (enrolmentChanged(request.method ?? '', request.url ?? '')) showCertificate();
  });
  relayToEngine(api, node.identity.address, (target) => trialSocket(node, target));
  divert(redirectedServer(node), (connection) => relay.takes(connection));
  const socket = ownSocket ?? (await socketPath(node.identity.machine_id));
  rmSync(socket, { force: true });
  await new Promise<void>((listening, failed) => api.once('error', failed).listen(socket, listening));
  // The operators' group gets access: the socket has it from its directory.
  if (ownSocket) chmodSync(ownSocket, 0o660);
  node.log.info({ socket }, 'agent answers');
  return { socket, showCertificate };
}

/** Unseals a seal server after a restart. Until then the members stay sealed and try again every 5 s. */
function keepUnsealed(node: Node): void {
  keepPolling(node, SEAL_WATCH_MS, 'the seal server is still sealed', () => unsealServer(node));
  const renew = () =>
    void renewMinter(node).catch((error) =>
      node.log.warn({ reason: reasonOf(error) }, 'its own token was not renewed'),
    );
  setInterval(renew, RENEWAL_MS).unref();
}

async function shutDown(node: Node, socket: string, layout?: MachineLayout): Promise<void> {
  // The agent's unit creates this file when the whole system stops.
  if (layout && existsSync(join(layout.run, 'shutdown')))
    await handOver(node).catch((error) => node.log.warn({ reason: reasonOf(error) }, 'leadership was not handed over'));
  await node.supervisor.agentEnds();
  rmSync(socket, { force: true });
  process.exit(0);
}

function underSystemd(layout: MachineLayout): AgentRuntime {
  return { home: machineHome(layout), layout };
}

const where = process.argv[2];
if (!where) {
  process.stderr.write(
    'The node agent is started by its machine: agent.cjs DIR | prepare | await-key KEY | admit | hardware | entry DIR | machine | services NAME | audit-files NAME\n',
  );
  process.exit(1);
}
// This script is CommonJS and cannot await here; a failure ends it all the same, as an unhandled rejection.
if (where === 'prepare') void prepareMachine();
else if (where === 'await-key') void awaitKey(process.argv[3] ?? '');
else if (where === 'admit') void answerAdmitCommand();
else if (where === 'hardware') void answerHardwareCommand();
else if (where === 'entry') prepareKeepalived(process.argv[3] ?? '.');
else if (where === 'audit-files') continueAuditFiles(process.argv[3] ?? '');
else if (where === 'machine') void main(underSystemd(MACHINE_LAYOUT));
else if (where === 'services') void main(underSystemd(servicesLayout(process.argv[3] ?? '')));
else void main({ home: agentHome(where) });
