import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { quotedWord } from '../../lib/index.js';
import {
  type AdmittedNetworks,
  AGENT_ENVIRONMENT,
  AGENT_FLAGS,
  AGENT_PROGRAM,
  asideFile,
  auditSpoolOf,
  BLOCK_SIZE,
  CREDENTIALS_PORT,
  ENGINE_VARIABLES,
  hostPortOf,
  type IdentityDocument,
  ipOf,
  isSecondary,
  listenerOf,
  MACHINE_LAYOUT,
  MACHINE_PROGRAM,
  MACHINE_USERS,
  type MachineLayout,
  METADATA_ADDRESS,
  OPERATOR_PORT,
  PORTS,
  type PortName,
  REDIRECTED_FROM,
  RELAY_PORT,
  SERVICES_HOME,
  servicesLayout,
  TRIAL_PROGRAM,
  trialSockets,
  UNREDIRECTED_GID,
} from '../../schema/index.js';

/** The engine's listeners on the node's address, whose connections a drain waits for. */
const CLIENT_LISTENERS = ['api', 'named', RELAY_PORT] as const;

/** A file that a bake puts into a machine. */
export interface InstalledFile {
  /** Absolute path in the machine. */
  readonly path: string;
  readonly mode: number;
  readonly content: string;
}

const SSH_PORT = 22;
const UNITS = '/etc/systemd/system';

/** Path and mode of the file that each template becomes. */
type Paths = Readonly<Record<string, readonly [path: string, mode?: number]>>;

const PATHS: Paths = {
  'quorate-prepare.service': [`${UNITS}/quorate-prepare.service`],
  'quorate-agent.service': [`${UNITS}/quorate-agent.service`],
  'quorate-engine.service': [`${UNITS}/quorate-engine.service`],
  'quorate-entry.service': [`${UNITS}/quorate-entry.service`],
  ready: [`${MACHINE_PROGRAM}/ready`, 0o755],
  'quorate-verbs.socket': [`${UNITS}/quorate-verbs.socket`],
  'quorate-verbs@.service': [`${UNITS}/quorate-verbs@.service`],
  verbs: [`${MACHINE_PROGRAM}/verbs`, 0o755],
  connections: [`${MACHINE_PROGRAM}/connections`],
  'quorate-trial.service': [`${UNITS}/quorate-trial.service`],
  trial: [`${MACHINE_PROGRAM}/trial`],
  'sshd.conf': ['/etc/ssh/sshd_config.d/quorate.conf'],
  'ssh.conf': [`${UNITS}/ssh.service.d/quorate.conf`],
  'nftables.conf': ['/etc/nftables.conf'],
  'tmpfiles.conf': ['/etc/tmpfiles.d/quorate.conf'],
  'limits.conf': ['/etc/security/limits.d/quorate.conf'],
  'kernel.conf': ['/etc/sysctl.d/90-quorate.conf'],
};

/** Names of a node's units. @param name what they begin with */
function unitsOf(name: string) {
  return {
    prepare: `${name}-prepare.service`,
    agent: `${name}-agent.service`,
    engine: `${name}-engine.service`,
    verbs: `${name}-verbs.socket`,
    trial: `${name}-trial.service`,
  };
}

/** Where the upgrade trial has its script and its files. Only root may write to the parent of either. */
function trialOf(layout: MachineLayout, script: string, folder: string) {
  return { program: TRIAL_PROGRAM, sockets: trialSockets(layout), neighbours: SERVICES_HOME, script, folder };
}

/** The units and settings of a machine, rendered from the templates among the assets. */
export async function installedFiles(assets: string, engineFile: string): Promise<InstalledFile[]> {
  return await rendered(assets, PATHS, {
    ...MACHINE_LAYOUT,
    services: false,
    name: 'quorate',
    nft: 'nft',
    tls_ports: `${PORTS.api}, ${PORTS.named}`,
    connections: `${MACHINE_PROGRAM}/connections`,
    listeners: CLIENT_LISTENERS.map((name) => `sport = :${PORTS[name]}`).join(' or '),
    units: unitsOf('quorate'),
    users: MACHINE_USERS,
    as: { agent: '', engine: '' },
    agent: agentOf('machine'),
    trial: trialOf(MACHINE_LAYOUT, `${MACHINE_PROGRAM}/trial`, '/var/lib/quorate-trial'),
    ports: { ...PORTS, credentials: CREDENTIALS_PORT, ssh: SSH_PORT },
    metadata: METADATA_ADDRESS,
    engine: engineFile,
  });
}

/** A node that runs as services of an existing server. */
export interface ServicesRequest {
  readonly identity: IdentityDocument;
  /** Path of the engine, relative to the image. */
  readonly engineFile: string;
  /** Numeric IDs that nothing else on the server has. */
  readonly users: { readonly agent: number; readonly engine: number };
}

/** The units and scripts of such a node. Agent and engine have the units that they have on a machine of their own. */
export async function serviceFiles(image: string, request: ServicesRequest): Promise<InstalledFile[]> {
  const { environment, machine_id: id, address, access, services } = request.identity;
  if (!access || !services) throw new Error(`the identity of ${id} has no \`access\` or no \`services\``);
  const [layout, name] = [servicesLayout(`${environment}-${id}`), `quorate-${environment}-${id}`];
  const units = {
    ...unitsOf(name),
    prepare: `${name}.service`,
    filter: `${name}-filter.service`,
    audit: `${name}-audit.service`,
  };
  const { tls_cert_file: certificate, tls_key_file: key, loopback = false } = services.listener ?? {};
  const audit = (services.audit_files ?? []).map((file) => {
    const spool = auditSpoolOf(layout.root, file);
    return { spool, spools: dirname(spool), directory: dirname(file) };
  });
  const portOf = (port: PortName) => listenerOf(address, port).port;
  const named = Object.fromEntries(Object.keys(PORTS).map((port) => [port, portOf(port as PortName)]));
  const ports = { ...named, relay: portOf(RELAY_PORT) };
  const listeners = [...CLIENT_LISTENERS.map((port) => hostPortOf(address, port)), `127.0.0.1:${portOf('loopback')}`];
  const paths: Paths = {
    'services/node.service': [`${UNITS}/${units.prepare}`],
    'services/filter.service': [`${UNITS}/${units.filter}`],
    ...(audit.length > 0 && { 'services/audit.service': [`${UNITS}/${units.audit}`] }),
    'services/filter': [`${layout.root}/filter`],
    'quorate-agent.service': [`${UNITS}/${units.agent}`],
    'quorate-engine.service': [`${UNITS}/${units.engine}`],
    'quorate-verbs.socket': [`${UNITS}/${units.verbs}`],
    'quorate-verbs@.service': [`${UNITS}/${name}-verbs@.service`],
    verbs: [`${layout.root}/verbs`],
    connections: [`${layout.root}/connections`],
    'quorate-trial.service': [`${UNITS}/${units.trial}`],
    trial: [`${layout.root}/trial`],
  };
  return await rendered(image, paths, {
    ...layout,
    ...{ services: true, environment, id, name, units, users: request.users, engine: request.engineFile },
    agent: agentOf(`services ${environment}-${id}`),
    as: { agent: asUser(request.users.agent), engine: asUser(request.users.engine) },
    trial: trialOf(layout, `${layout.root}/trial`, `${layout.root}/trial-files`),
    nft: `${layout.root}/nft/nft`,
    tls_ports: [portOf('api'), ...(certificate === null ? [] : [portOf('named')])].join(', '),
    connections: `${layout.root}/connections`,
    listeners: listeners.map((listener) => `src ${listener}`).join(' or '),
    ip: ipOf(address),
    ports: { ...ports, first: portOf('api'), last: portOf('api') + BLOCK_SIZE - 1 },
    endpoint: {
      port: services.port,
      ports: [...new Set([services.port, services.loopback_listener?.port ?? services.port])].join(', '),
      to: portOf(services.named ? 'named' : 'api'),
      probe: PORTS.probe,
      operators: OPERATOR_PORT,
      loopback,
    },
    access: filterNetworks(access),
    audit,
    loopback_listener: services.loopback_listener,
    pair: certificate && [certificate, key ?? certificate].map(quotedWord).join(' '),
    aside: asideFile(layout),
    secondary: isSecondary(id),
    unredirected: UNREDIRECTED_GID,
    proxied_from: REDIRECTED_FROM,
  });
}

/** The networks as the packet filter of a node on its server's address has them. The servers follow those of the members. */
export function filterNetworks({ operators, balancers, members }: AdmittedNetworks) {
  return {
    operators: operators.join(', '),
    clients: balancers.join(', '),
    members: members.map((network) => `${network}, `).join(''),
  };
}

/** The beginning of a command that runs the rest as this user, without any capability. */
function asUser(id: number): string {
  return `/usr/bin/setpriv --reuid=${id} --regid=${id} --clear-groups --inh-caps=-all --bounding-set=-all `;
}

function agentOf(words: string) {
  const variables = Object.entries(AGENT_ENVIRONMENT).map(([name, value]) => `${name}=${value}`);
  return { program: AGENT_PROGRAM, flags: AGENT_FLAGS.join(' '), environment: variables.join(' '), arguments: words };
}

async function rendered(assets: string, paths: Paths, context: object): Promise<InstalledFile[]> {
  // Loaded only here: synthesis imports this module too, but renders nothing.
  const { default: Handlebars } = await import('handlebars');
  return await Promise.all(
    Object.entries(paths).map(async ([name, [path, mode = 0o644]]) => {
      const template = await readFile(join(assets, 'templates', 'machine', `${name}.hbs`), 'utf8');
      const render = Handlebars.compile(template, { strict: true, noEscape: true });
      return { path, mode, content: render({ ...context, variables: ENGINE_VARIABLES }) };
    }),
  );
}
