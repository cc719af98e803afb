// The servers of a takeover in place: those that answer, and those that the operator has declared lost.
import { dirname } from 'node:path';
import { type ClusterSpec, type InPlaceRecord, membersOf, OpStateStore } from '../../../cluster/index.js';
import { HostShell, isAbsent } from '../../../drivers/index.js';
import type { Environment } from '../../../environment/index.js';
import { MachineRegistry } from '../../../platforms/index.js';
import { type Host, hostPortOf, ipOf, QuorateError, visible } from '../../../schema/index.js';
import { type NodeServer, OldServer, raftAddressOf } from './old-server.js';

/** A server that has died with its node, and with its old installation if it had one. */
export interface LostServer {
  readonly ip: string;
  readonly host: Host;
  readonly node: string;
  /** What it may have in the Raft configuration. */
  readonly members: readonly { readonly id: string; readonly address: string }[];
}

export interface InPlaceServers {
  readonly answering: readonly NodeServer[];
  /** The old installations on those. */
  readonly old: readonly OldServer[];
  readonly lost: readonly LostServer[];
}

interface Opening {
  readonly token: string;
  /** The arguments of `--lost`: addresses of servers, or IDs of their members. */
  readonly lost: readonly string[];
  /** The option of `adopt` that is running, for messages. */
  readonly option: '--in-place' | '--leave';
  /** Whether the takeover is complete. The old unit of a lost server that has come back is then opened too. @default false */
  readonly isFinished?: boolean;
}

/** The servers that have a node. */
async function recordedServers({ store }: Environment, spec: ClusterSpec, record: InPlaceRecord) {
  const wanted = membersOf(spec).map(({ machine_id }) => machine_id);
  const machines = (await new MachineRegistry(store).all()).filter(({ id }) => wanted.includes(id));
  return machines.flatMap(({ id, address, host }) => {
    const old = record.servers.find(({ ip }) => ip === ipOf(address));
    const members = [
      ...(old ? [{ id: old.nodeId, address: raftAddressOf(old) }] : []),
      { id, address: hostPortOf(address, 'cluster') },
    ];
    return host ? { ip: ipOf(address), host, node: id, address, members, old } : [];
  });
}

/**
 * Logs in to the servers. The caller closes the clients of the old installations.
 *
 * @throws QuorateError `QRT-ADOPT` when a server in `lost` is unknown or answers; that of the login when another one does
 * not answer
 */
export async function openServers(
  environment: Environment,
  spec: ClusterSpec,
  record: InPlaceRecord,
  { token, lost: named, option, isFinished = false }: Opening,
): Promise<InPlaceServers> {
  const project = dirname(environment.paths.root);
  const { declaredLost, joining } = await new OpStateStore(environment.store).read();
  const recorded = await recordedServers(environment, spec, record);
  const namesOf = ({ ip, host, members }: LostServer) => [ip, host.address, ...members.map(({ id }) => id)];
  const unknown = named.filter((name) => !recorded.some((server) => namesOf(server).includes(name)));
  if (unknown.length > 0) {
    throw new QuorateError(
      'QRT-ADOPT',
      `--lost takes servers with a node of ${environment.name}, received ${visible(unknown.join(', '))}`,
      `These are ${recorded.map(({ host }) => host.address).join(', ')}. Leave out a server that has been replaced. Nothing was changed.`,
    );
  }
  const open = async (server: (typeof recorded)[number]) => {
    const { host, node: id, address } = server;
    const [isDeclared, isNamed] = [declaredLost.includes(id), namesOf(server).some((name) => named.includes(name))];
    const own: NodeServer = { host, project, node: { environment: environment.name, id, address } };
    if (isDeclared && joining !== null) return { lost: server };
    const failure = await HostShell.on(
      host,
      { project, patient: !isDeclared && !isNamed },
      async () => undefined,
    ).catch((error: unknown) => (isAbsent(error) ? error : Promise.reject(error)));
    if (failure === undefined && isNamed && !isDeclared) throw stillAnswers(host);
    if (failure && !isDeclared && !isNamed) throw withLostAdvice(failure, `${environment.name} ${option}`, host);
    const isLost = isDeclared || isNamed;
    const isReached = !isLost || (isFinished && failure === undefined);
    const old = server.old && isReached ? await OldServer.open(own, server.old, token) : undefined;
    return isLost ? { lost: server, old } : { answering: own, old };
  };
  const opened: { lost?: LostServer; answering?: NodeServer; old?: OldServer | undefined }[] = await Promise.all(
    recorded.map(open),
  );
  return {
    answering: opened.flatMap(({ answering }) => answering ?? []),
    old: opened.flatMap(({ old }) => old ?? []),
    lost: opened.flatMap(({ lost }) => lost ?? []),
  };
}

function stillAnswers({ address }: Host): QuorateError {
  return new QuorateError(
    'QRT-ADOPT',
    `${address} answers, so it is not lost`,
    'Run the command without --lost. Nothing was changed.',
  );
}

function withLostAdvice(error: QuorateError, words: string, { address }: Host): QuorateError {
  if (error.code !== 'QRT-HOST-UNREACHABLE') return error;
  const advice = `If that server is dead, and stays off, continue without it: quorate adopt ${words} --lost ${address}`;
  return new QuorateError(error.code, error.message, `Try \`ssh ${address}\`. ${advice}`, { cause: error });
}
