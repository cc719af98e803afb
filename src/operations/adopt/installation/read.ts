import { posix } from 'node:path';
import { foreignEngines, type HostShell } from '../../../drivers/index.js';
import { configurationItems, EngineError, EngineUnreachable } from '../../../engine/index.js';
import { textOf } from '../../../lib/index.js';
import { QuorateError, reasonOf } from '../../../schema/index.js';
import { type Obstacle, releaseOf } from '../compatibility.js';
import { namesIn, privateRootOf, readChain } from './certificates.js';
import { installationClient } from './client.js';
import type { Installation, InstalledApi } from './installation.js';
import { configPathsOf, type EngineProcess, readFiles, readProcess, variableOf } from './process.js';
import { engineObstacle, processObstacle, sealObstacle, settingsObstacle } from './refusals.js';
import { type InstalledSeal, readSeal } from './seal.js';
import { isLoopback, isTrue, Settings } from './settings.js';

/** An installation, and what it was read from. That holds secrets: never store or print it. */
export interface Discovery {
  readonly installation: Installation;
  readonly settings: Settings;
  readonly process: EngineProcess;
  readonly seal: InstalledSeal;
}

/** What {@link discover} finds, without the secrets. */
export async function findInstallation(shell: HostShell): Promise<Installation | null> {
  return (await discover(shell))?.installation ?? null;
}

/**
 * Reads the Vault or OpenBao that runs on a server. Changes nothing there, and needs no token.
 *
 * @returns null if none runs, other than Quorate's own nodes
 * @throws QuorateError `QRT-ADOPT` when it cannot be taken over in place, with the route that works
 */
export async function discover(shell: HostShell): Promise<Discovery | null> {
  const engines = await foreignEngines(shell);
  const [running] = engines;
  if (running === undefined) return null;
  assertNo(shell, processObstacle(engines));
  const process = await readProcess(shell, running.pid);
  const settings = await readSettings(shell, configPathsOf(process), process);
  assertNo(shell, settingsObstacle(settings));
  const { api, ...listener } = await readListener(shell, settings, process);
  const raftPath = posix.resolve(process.cwd, settings.get('storage.raft.path') ?? '');
  const [apiAddr = '', logFile] = [settings.get('api_addr'), settings.get('log_file')];
  // The engine adds a name to a directory, and older ones add the time to a name.
  const isLog = (file: string) =>
    logFile !== undefined && [logFile, `${logFile}vault.log`].includes(file.replace(/-\d{19}/, ''));
  const installation: Installation = {
    unit: running.unit ?? '',
    binary: process.binary,
    configPaths: configPathsOf(process),
    raftPath,
    nodeId: settings.get('storage.raft.node_id') ?? (await generatedNodeId(shell, raftPath)),
    ...(await askEngine(shell, api, settings)),
    api,
    ...listener,
    apiAddr: /^https?:[^{]+$/.test(apiAddr) && URL.canParse(apiAddr) ? new URL(apiAddr).origin : null,
    auditFiles: [...new Set(process.appended)].filter((file) => !isLog(file)),
  };
  const seal = await readSeal(shell, installation.seal, settings, process);
  assertNo(shell, sealObstacle(installation.seal, seal, settings));
  return { installation, settings, process, seal };
}

function refusal({ host }: HostShell, [what, fix]: Obstacle): QuorateError {
  const message = `the Vault or OpenBao on ${host.address} cannot be taken over in place: ${what}`;
  return new QuorateError('QRT-ADOPT', message, `${fix} Nothing was changed.`);
}

function assertNo(shell: HostShell, obstacle: Obstacle | null): void {
  if (obstacle) throw refusal(shell, obstacle);
}

/** @throws QuorateError `QRT-ADOPT` when a file is invalid */
export async function readSettings(
  shell: HostShell,
  paths: readonly string[],
  process: Pick<EngineProcess, 'env' | 'flags'>,
): Promise<Settings> {
  const items = [...(await readFiles(shell, paths))].flatMap(([path, bytes]) => {
    try {
      return configurationItems(textOf(bytes).replaceAll('\r\n', '\n'));
    } catch (error) {
      throw refusal(shell, [`${path} cannot be read: ${reasonOf(error)}`, 'Correct that file.']);
    }
  });
  return new Settings(items, process);
}

async function generatedNodeId(shell: HostShell, raftPath: string): Promise<string> {
  const [id] = (await readFiles(shell, [`${raftPath}/node-id`])).values();
  if (id) return id.toString();
  throw refusal(shell, [`it has no node_id, and ${raftPath}/node-id does not exist`, CHANGED]);
}

const CHANGED = 'If its files were changed since it started, undo that, or restart one server at a time.';

async function readListener(shell: HostShell, settings: Settings, process: EngineProcess) {
  const { port } = settings;
  // The configuration may have a name or a template instead of the address.
  const bound = process.sockets.flatMap((one) => (one.endsWith(`:${port}`) ? one.replace(/[[\]]|:\d+$/g, '') : []));
  const address = bound.find((one) => !isLoopback(one)) ?? bound[0];
  if (address === undefined) throw refusal(shell, [`it does not listen on port ${port} of its listener`, CHANGED]);
  const [host, isRemote] = [['*', '::', '0.0.0.0'].includes(address) ? '127.0.0.1' : address, !isLoopback(address)];
  if (isTrue(settings.get('listener.tcp.tls_disable')))
    return { api: { host, port, tls: null }, isRemote, certificate: null };
  const absolute = (path = '') => posix.resolve(process.cwd, path);
  const certFile = absolute(settings.get('listener.tcp.tls_cert_file'));
  const keyFile = absolute(settings.get('listener.tcp.tls_key_file'));
  const caFiles = [
    ...settings.values('storage.raft.retry_join.leader_ca_cert_file'),
    ...settings.values('listener.tcp.tls_client_ca_file'),
    variableOf(process, 'VAULT_CACERT') ?? [],
  ];
  const chain = await readChain(shell, certFile, caFiles.flat().map(absolute));
  const names = chain.slice(0, 1).flatMap(namesIn);
  const servername = names[0]?.replace('*', 'any');
  if (servername === undefined) {
    throw refusal(shell, [
      'its tls_cert_file has no certificate with a DNS name or IPv4 address, so no node could verify it',
      'Give it a certificate with the names that clients use as subject alternative names, and reload it.',
    ]);
  }
  const tls = { ca: chain.join(''), servername };
  return { api: { host, port, tls }, isRemote, certificate: { certFile, keyFile, names, root: privateRootOf(chain) } };
}

/** The binary on the disk may be newer than the process, and the environment may choose the seal. */
async function askEngine(
  shell: HostShell,
  api: InstalledApi,
  settings: Settings,
): Promise<Pick<Installation, 'engine' | 'seal' | 'clusterName'>> {
  const client = installationClient(shell, api);
  try {
    const [seal, enterprise] = [await client.sealStatus(), (await client.health()).body?.enterprise];
    assertNo(shell, engineObstacle(enterprise, seal));
    const clusterName = settings.get('cluster_name') || seal.cluster_name || null;
    return { engine: releaseOf({ enterprise, seal }), seal: seal.type, clusterName };
  } catch (error) {
    if (!(error instanceof EngineUnreachable || error instanceof EngineError)) throw error;
    const fix =
      'Check `vault status` on that server. If its certificate has expired, renew it; after a renewal, reload its unit.';
    throw refusal(shell, [reasonOf(error), fix]);
  } finally {
    await client.close();
  }
}
