import { dirname } from 'node:path';
import { type ClusterSpec, type InPlaceRecord, membersOf, type OldInstallation } from '../../../cluster/index.js';
import { HostShell, ServicesNode } from '../../../drivers/index.js';
import type { EngineClient } from '../../../engine/index.js';
import type { Environment } from '../../../environment/index.js';
import { quotedWord } from '../../../lib/index.js';
import { MachineRegistry } from '../../../platforms/index.js';
import { type EngineRelease, type Host, ipOf, type JoinRequest, QuorateError } from '../../../schema/index.js';
import { readChain } from '../installation/certificates.js';
import { installationClient } from '../installation/client.js';
import { upstreamVersion } from '../version.js';

/** An old installation is reached through SSH, and not at one address. */
export const THROUGH_SSH = { address: 'SSH', ca: '' };
/** Prefix of the directories into which `adopt --leave` moves outdated Raft data. */
export const OUTDATED_DATA = 'before-quorate';
/** `systemctl mask` refuses a unit whose own file is in /etc/systemd/system. This directory takes precedence over that. */
const CONTROL = '/etc/systemd/system.control';

/** A server with an old installation and a node. Every call can be repeated, and throws the errors of {@link HostShell}. */
export class OldServer {
  /** Of the old process, also while the node has its port. The caller closes it. */
  readonly engine: EngineClient;

  private constructor(
    private readonly environment: Environment,
    readonly host: Host,
    readonly node: { readonly id: string; readonly address: string },
    readonly record: OldInstallation,
    token: string,
  ) {
    this.engine = installationClient({ host, project: projectOf(environment) }, record.api, token);
  }

  /** Those of the recorded servers that still have a node. */
  static async all(
    environment: Environment,
    spec: ClusterSpec,
    { servers }: InPlaceRecord,
    token: string,
  ): Promise<OldServer[]> {
    const registry = new MachineRegistry(environment.store);
    const opened = membersOf(spec).map(async ({ machine_id: id, address }) => {
      const [record, host] = [servers.find(({ ip }) => ip === ipOf(address)), (await registry.get(id))?.host];
      if (record === undefined || host === undefined) return [];
      const current = await HostShell.on(host, { project: projectOf(environment) }, (shell) =>
        withRenewed(shell, record),
      );
      return [new OldServer(environment, host, { id, address }, current, token)];
    });
    return (await Promise.all(opened)).flat();
  }

  /** How the node on this server asks the old process to join. */
  get joinTarget(): NonNullable<JoinRequest['outside']> {
    const { host, port, tls } = this.record.api;
    if (tls === null) return { api_addr: `http://${host}:${port}`, ca: '' };
    return { api_addr: `https://${host}:${port}`, ca: tls.ca, server_name: tls.servername };
  }

  /** See {@link ServicesNode.holdClients}. */
  async holdClients(isOn: boolean): Promise<void> {
    const name = { environment: this.environment.name, id: this.node.id };
    await this.#on((shell) => new ServicesNode(shell, name).holdClients(isOn));
  }

  /** Leaves the unit's files and its links for the boot as they are. */
  async stopAndMask(): Promise<void> {
    // After the reload systemd no longer knows the unit's KillSignal and ExecStop.
    const script = `systemctl --quiet --no-reload mask "$unit" 2>/dev/null || { mkdir -p ${CONTROL}; ln -sf /dev/null "${CONTROL}/$unit"; }
systemctl stop "$unit"
systemctl daemon-reload
sync /etc/systemd/system*/`;
    await this.#run('stop and mask', script);
  }

  /** @param outdated what is first moved from its Raft directory to a new subdirectory */
  async start(outdated: readonly ('vault.db' | 'raft')[]): Promise<void> {
    const moving = `cd ${quotedWord(this.record.raftPath)}
kept=$(mktemp -d ${OUTDATED_DATA}-$(date +%F)-XXXX)
for name in ${outdated.join(' ')}; do [ ! -e $name ] || mv $name $kept; done`;
    const script = `${outdated.length > 0 ? moving : ''}
rm -f "${CONTROL}/$unit"
systemctl --quiet unmask "$unit"
systemctl reset-failed "$unit" 2>/dev/null || true
systemctl start --no-block "$unit"`;
    await this.#run('start', script);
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
    return this.#on((shell) => shell.run(`${verb} ${unit}`, `unit=${quotedWord(unit)}\n${script}`));
  }

  #on<T>(work: (shell: HostShell) => Promise<T>): Promise<T> {
    return HostShell.on(this.host, { project: projectOf(this.environment), patient: true }, work);
  }
}

const projectOf = ({ paths }: Environment) => dirname(paths.root);

/** Also trusts the certificate that the server has now. */
async function withRenewed(shell: HostShell, record: OldInstallation): Promise<OldInstallation> {
  const { api, certFile } = record;
  if (api.tls === null || certFile === null) return record;
  const ca = `${(await readChain(shell, certFile, [])).join('')}${api.tls.ca}`;
  return { ...record, api: { ...api, tls: { ...api.tls, ca } } };
}
