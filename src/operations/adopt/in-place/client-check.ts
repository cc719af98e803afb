// Connects to a server as its clients do, before and after its port changes hands.
import { connectDirectly } from '../../../channel/index.js';
import type { OldInstallation } from '../../../cluster/index.js';
import { redirectsClients } from '../../../drivers/index.js';
import { waitUntil } from '../../../lib/index.js';
import { BLOCK_PORTS, type IdentityDocument, isWithin, listenerOf, QuorateError } from '../../../schema/index.js';
import { clientOver, connectFrom, connectionTest } from '../installation/client.js';
import type { AdoptionContext, RunContext } from '../members.js';
import { type NodeServer, type OldServer, onServer } from './old-server.js';

const CONNECT_SECONDS = 2;
const ANSWER_MS = 5_000;

/** A host from which clients may connect. */
interface Origin {
  readonly name: string;
  accepts(host: string, port: number): Promise<boolean>;
  connect(host: string, port: number): ReturnType<typeof connectDirectly>;
}

/** One way in which clients are served now. */
export interface ClientPath {
  readonly description: string;
  /** Whether a new connection on it is served. */
  works(): Promise<boolean>;
}

/** Whether a TCP connection from this server is accepted. */
export async function accepts(from: NodeServer, host: string, port: number): Promise<boolean> {
  const script = connectionTest(host, port, CONNECT_SECONDS);
  return (await onServer(from, (shell) => shell.run(`connect to ${host}`, script))) !== '';
}

function originOn(server: NodeServer): Origin {
  return {
    name: server.host.address,
    accepts: (host, port) => accepts(server, host, port),
    connect: (host, port) => onServer(server, (shell) => connectFrom(shell, host, port, { asClient: true })),
  };
}

const WORKSTATION: Origin = {
  name: 'this workstation',
  accepts: (host, port) =>
    connectDirectly(host, port).then(
      (socket) => Boolean(socket.destroy()),
      () => false,
    ),
  connect: connectDirectly,
};

/** Whether the stack admits this workstation, by the address that it has itself and by that of its SSH login. */
async function isAdmitted(old: OldServer, host: string, { access }: IdentityDocument): Promise<boolean> {
  const socket = await connectDirectly(host, old.record.api.port).catch(() => undefined);
  if (socket === undefined) return false;
  const own = `${Reflect.get(socket, 'localAddress')}`;
  socket.destroy();
  const { client } = await onServer(old, (shell) => shell.connection());
  return [own, client].every((address) =>
    isWithin(address, [...(access?.balancers ?? []), ...(access?.operators ?? [])]),
  );
}

/** A request with the old CA and name, which an unsealed member of this cluster has to answer. */
function requestPath(origin: Origin, api: OldInstallation['api'], clusterId: string): ClientPath {
  const { host, port } = api;
  const works = async () => {
    if (!(await origin.accepts(host, port))) return false;
    const client = clientOver(() => origin.connect(host, port), api, host);
    const health = await client.health({ deadlineMs: ANSWER_MS }).catch(() => undefined);
    await client.close();
    return health?.body?.sealed === false && health.body.cluster_id === clusterId;
  };
  return { description: `from ${origin.name} to ${host}:${port}`, works };
}

/** The paths on which the old process serves now: from its own server, from the others, and from this workstation. */
export async function servedPaths(
  { access }: RunContext,
  { cluster, joining }: AdoptionContext,
  old: OldServer,
): Promise<ClientPath[]> {
  const { api, ip } = old.record;
  const { identity } = await (await access.platform.agent(old.node.id)).status();
  const { listener, loopback_listener: loopback } = identity.services ?? {};
  const remote = { ...api, host: api.host.startsWith('127.') ? ip : api.host };
  const others = [
    ...cluster.answering.filter(({ node }) => node.id !== old.node.id).map(originOn),
    ...((await isAdmitted(old, remote.host, identity)) ? [WORKSTATION] : []),
  ];
  const local = [
    api,
    ...(loopback ? [{ host: '127.0.0.1', port: loopback.port, tls: loopback.tls ? api.tls : null }] : []),
  ];
  const redirected = listenerOf(old.node.address, 'redirected').port;
  const candidates = [
    ...local.map((to) => ({ path: requestPath(originOn(old), to, joining.clusterId), further: [] })),
    ...others.map((origin) => ({
      path: requestPath(origin, remote, joining.clusterId),
      further: redirectsClients(listener)
        ? [
            {
              description: `from ${origin.name} to ${remote.host}:${redirected}, after a redirect`,
              works: () => origin.accepts(remote.host, redirected),
            },
          ]
        : [],
    })),
  ];
  const served = await Promise.all(
    candidates.map(async ({ path, further }) => ((await path.works()) ? [path, ...further] : [])),
  );
  return served.flat();
}

/** @returns the error for the paths that do not work within a few seconds; undefined if all do */
export async function brokenPaths(
  { signal, spec, progress }: RunContext,
  old: OldServer,
  paths: readonly ClientPath[],
): Promise<QuorateError | undefined> {
  const waiting = { deadlineMs: CONNECT_SECONDS * 1_000, intervalMs: 200, signal };
  const working = await Promise.all(
    paths.map((path) => waitUntil(async () => (await path.works()) || undefined, waiting)),
  );
  const broken = paths.filter((_, index) => !working[index]).map(({ description }) => `\n  ${description}`);
  if (paths.length > 0)
    progress(`${old.host.address}: ${paths.length - broken.length} of ${paths.length} test connections reach the node`);
  if (broken.length === 0) return undefined;
  return new QuorateError(
    'QRT-HOST-FIREWALL',
    `the node on ${old.host.address} does not serve clients that ${old.record.unit} serves, so that unit has the port again:${broken.join('')}`,
    `Allow TCP ports ${BLOCK_PORTS.first} to ${BLOCK_PORTS.last} from the clients, on the server and in your provider's firewall, and check the server's certificate. Then run the same command again, or return with \`quorate adopt ${spec.environment} --leave\`.`,
  );
}
