import type { OldInstallation } from '../../../cluster/index.js';
import { HostShell, ServicesNode } from '../../../drivers/index.js';
import type { EngineClient } from '../../../engine/index.js';
import { quotedWord } from '../../../lib/index.js';
import { type EngineRelease, type Host, hasCode, type JoinRequest, QuorateError } from '../../../schema/index.js';
import { readChain } from '../installation/certificates.js';
import { installationClient } from '../installation/client.js';
import { upstreamVersion } from '../version.js';
import { installStandIn, REMOVE_STAND_IN, RESTART } from './stand-in.js';

/** An old installation is reached through SSH, and not at one address. */
export const THROUGH_SSH = { address: 'SSH', ca: '' };
/** Prefix of the directories into which `adopt --leave` moves outdated Raft data. */
export const OUTDATED_DATA = 'before-quorate';

/** A server with a node. */
export interface NodeServer {
  readonly host: Host;
  /** The project's directory, for the login. */
  readonly project: string;
  readonly node: { readonly environment: string; readonly id: string; readonly address: string };
}

/** Logs in to it. @throws QuorateError of {@link HostShell.on} */
export function onServer<T>({ host, project }: NodeServer, work: (shell: HostShell) => Promise<T>): Promise<T> {
  return HostShell.on(host, { project, patient: true }, work).catch((cause: unknown) => {
    if (!hasCode(cause, 'QRT-HOST-UNREACHABLE')) throw cause;
    const fix = `Run the same command again. If that server is dead, and stays off, add --lost ${host.address}.`;
    throw new QuorateError(cause.code, cause.message, fix, { cause });
  });
}

export function raftAddressOf({ raftAddress, ip, api }: OldInstallation): string {
  return raftAddress ?? `${ip}:${api.port + 1}`;
}

/** A server with an old installation and a node. Every call can be repeated, and throws the errors of {@link HostShell}. */
export class OldServer implements NodeServer {
  readonly host: Host;
  readonly project: string;
  readonly node: NodeServer['node'];
  /** Of the old process, also while the node has its port. The caller closes it. */
  readonly engine: EngineClient;

  private constructor(
    server: NodeServer,
    readonly record: OldInstallation,
    token: string,
  ) {
    [this.host, this.project, this.node] = [server.host, server.project, server.node];
    this.engine = installationClient(server, record.api, token);
  }

  static async open(server: NodeServer, record: OldInstallation, token: string): Promise<OldServer> {
    return new OldServer(server, await onServer(server, (shell) => withRenewed(shell, record)), token);
  }

  /** How the node on this server asks the old process to join. */
  get joinTarget(): NonNullable<JoinRequest['outside']> {
    const { host, port, tls } = this.record.api;
    if (tls === null) return { api_addr: `http://${host}:${port}`, ca: '' };
    return { api_addr: `https://${host}:${port}`, ca: tls.ca, server_name: tls.servername };
  }

  /** See {@link ServicesNode.holdClients}. */
  async holdClients(isOn: boolean): Promise<void> {
    await onServer(this, (shell) => new ServicesNode(shell, this.node).holdClients(isOn));
  }

  /** Whether the old process is unsealed, and is not being stopped. */
  async isServing(): Promise<boolean> {
    const state = await this.#run('check', 'systemctl show -p SubState --value "$unit"');
    return state.trim() === 'running' && (await this.engine.sealStatus().catch(() => undefined))?.sealed === false;
  }

  /** Stops the old process, and gives its unit a stand-in. The unit's own files and links stay as they are. */
  async stop(): Promise<void> {
    await this.#run('stop', installStandIn(this.record.api));
  }

  async restart(): Promise<void> {
    await this.#run('restart', RESTART);
  }

  /** @param outdated what is first moved from its Raft directory to a new subdirectory */
  async start(outdated: readonly ('vault.db' | 'raft')[]): Promise<void> {
    const moving = `cd ${quotedWord(this.record.raftPath)}
kept=$(mktemp -d ${OUTDATED_DATA}-$(date +%F)-XXXX)
for name in ${outdated.join(' ')}; do [ ! -e $name ] || mv $name $kept; done`;
    await this.#run('start', `${outdated.length > 0 ? moving : ''}\n${REMOVE_STAND_IN}`);
  }

  /** @throws QuorateError `QRT-ADOPT` when its files were deleted, or its package was upgraded */
  async assertStartable({ name, version }: EngineRelease): Promise<void> {
    const { binary, configPaths, raftPath, unit } = this.record;
    const file = quotedWord(binary);
    // As its owner, who may not be root, and could have replaced it.
    const script = `for path in ${[binary, raftPath, ...configPaths].map(quotedWord).join(' ')}; do
  [ -e "$path" ] || { printf '%s does not exist' "$path"; exit 0; }
done
setpriv $(stat -Lc '--reuid %u --regid %g' ${file}) --clear-groups env -i HOME=/ ${file} version | grep -Eo 'v[0-9][^ ,]*' | head -n 1`;
    const answer = (await this.#run('check', script)).trim();
    const isMissing = answer.startsWith('/');
    if (!isMissing && upstreamVersion(answer.slice(1)) === version) return;
    const problem = isMissing ? answer : `${binary} has version ${answer || 'unknown'}`;
    throw new QuorateError(
      'QRT-ADOPT',
      `${unit} on ${this.host.address} cannot run this cluster: ${problem}`,
      `Install ${name} ${version} there again, with its configuration and its data directory, which may be empty. Nothing was changed.`,
    );
  }

  #run(verb: string, script: string): Promise<string> {
    const { unit } = this.record;
    return onServer(this, (shell) => shell.run(`${verb} ${unit}`, `unit=${quotedWord(unit)}\n${script}`));
  }
}

/** Also trusts the certificate that the server has now. */
async function withRenewed(shell: HostShell, record: OldInstallation): Promise<OldInstallation> {
  const { api, certFile } = record;
  if (api.tls === null || certFile === null) return record;
  const ca = `${(await readChain(shell, certFile, [])).join('')}${api.tls.ca}`;
  return { ...record, api: { ...api, tls: { ...api.tls, ca } } };
}
