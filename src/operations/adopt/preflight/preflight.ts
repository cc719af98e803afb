// Finds out whether a takeover in place will work. Needs no store and no node, and changes nothing.
import {
  ensureStaticSealKey,
  keepSealCredentials,
  sealCredentials,
  storedCredentials,
} from '../../../custody/index.js';
import { HostShell, readFirewall, redirectsClients } from '../../../drivers/index.js';
import { type EngineClient, EngineError } from '../../../engine/index.js';
import { type Environment, openEnvironment } from '../../../environment/index.js';
import { blocksOn, credentialsIdOf, listenerOf, pluginLabel, QuorateError } from '../../../schema/index.js';
import { auditTrail, OWN_AUDIT_LOG } from '../audit-trail.js';
import { clusterObstacles, type Obstacle, obstaclesAmong } from '../compatibility.js';
import { type Dependent, merged } from '../dependents/dependent.js';
import { auditSettingsOf, dependentsOn } from '../dependents/survey.js';
import { carryOver, leftBehind } from '../installation/carry-over.js';
import { installationClient } from '../installation/client.js';
import { type Discovery, discover } from '../installation/read.js';
import { assertAlike } from '../installation/refusals.js';
import { tokenRefused } from '../mixed-cluster.js';
import { lackedByImage, neededPlugins, stackEntry } from '../plugins.js';
import { type RehearsalRequest, rehearseTakeover } from './rehearsal.js';
import { memberObstacles, stackObstacles } from './rules.js';
import { type Reached, raftNameObstacles, serverObstacles } from './servers.js';
import { assertMaySkip, copyObstacles } from './skipping.js';
import { clientAccessOf, type PlannedStack, plannedStack } from './stack.js';

/** Seconds for which the token has to stay valid. */
const TOKEN_TTL = 1800;

const REDIRECT_PORTS = blocksOn('0.0.0.0')
  .map((block) => listenerOf(block, 'redirected').port)
  .join(' and ');

interface PreflightRequest extends Pick<RehearsalRequest, 'project' | 'env' | 'progress' | 'signal'> {
  /** Of the synthesized stack. */
  readonly configuration: unknown;
  readonly token: string;
  /** Called only with Shamir, and after all checks that need no shares. */
  shares(threshold: number): Promise<readonly string[]>;
}

interface Preflight {
  /** What relies on the old installation; what stops comes first. */
  readonly dependents: readonly Dependent[];
  /** Further lines for the plan. */
  readonly notes: readonly string[];
  /** Stores the secret of an auto-seal. For after the approval, and before the deploy. */
  prepare(): Promise<void>;
}

/** @throws QuorateError `QRT-ADOPT` with every obstacle and its fix; `QRT-WRONG-SHARE`; those of logins and downloads */
export async function preflight(request: PreflightRequest): Promise<Preflight> {
  const stack = plannedStack(request.configuration);
  const logIn = async (shells: readonly Omit<Reached, 'found' | 'firewall'>[]): Promise<Preflight> => {
    const next = stack.servers[shells.length];
    if (next)
      return await HostShell.on(next.host, { project: request.project }, (shell) =>
        logIn([...shells, { ...next, shell }]),
      );
    const servers = shells.map(async (server) => {
      const found = await discover(server.shell);
      const firewall = clientAccessOf(stack, server, await readFirewall(server.shell), found?.installation.api);
      return { ...server, found, firewall };
    });
    return await check(request, stack, await Promise.all(servers));
  };
  request.progress('reading the installations');
  return await logIn([]);
}

async function check(request: PreflightRequest, stack: PlannedStack, servers: readonly Reached[]): Promise<Preflight> {
  const environment = openEnvironment(request.project, stack.environment);
  const running = servers.flatMap(({ host: { address }, shell, found, firewall }) =>
    found
      ? { address, shell, firewall, ...found, client: installationClient(shell, found.installation.api, request.token) }
      : [],
  );
  try {
    assertAlike(running);
    const codes = await Promise.all(running.map(async ({ client }) => (await client.health()).code));
    const active = running[codes.indexOf(200)];
    if (active === undefined) throw refusal([running.length > 0 ? NO_LEADER : NOTHING_RUNS]);
    const leader = active.client;
    const devices = await leader.audit.list();
    const audit = auditTrail(devices, auditSettingsOf(stack));
    request.progress('checking members, plugins, disk space, firewalls and certificates');
    const found = await Promise.all([
      audit.obstacles.map(({ problem, fix }): Obstacle => [problem, fix]),
      stackObstacles(stack, active),
      apiObstacles(stack, servers, leader),
      serverObstacles(stack, servers),
      certificateObstacles(stack, environment),
    ]);
    if (found.flat().length > 0) throw refusal(found.flat());
    const { secret, prepare } = await sealSecret(stack, active, environment);
    // Before any holder is asked for a share.
    assertMaySkip(stack.engine, copyObstacles(stack, secret));
    const shares = stack.seal.type === 'shamir' ? await request.shares((await leader.sealStatus()).t) : [];
    const left = leftBehind(running.map((one) => [one.address, carryOver(one)])).map(([name]) => name);
    request.progress('listing what depends on the installation');
    const dependents = merged(
      await Promise.all(running.map(async (one) => [one.address, await dependentsOn(one, stack, devices)] as const)),
    );
    const notes = [
      ...(await rehearseTakeover({ ...request, stack, leader, shell: active.shell, shares, secret })),
      ...(secret && secret === active.seal.secret
        ? [`The seal's secret is copied from ${active.address} to the store.`]
        : []),
      OWN_AUDIT_LOG,
      ...(stack.servers.some(({ listener }) => redirectsClients(listener))
        ? [`A firewall outside the servers has to admit redirected clients to TCP ports ${REDIRECT_PORTS}.`]
        : []),
      ...(left.length > 0 ? [`Other settings that are not carried over: ${left.join(', ')}.`] : []),
    ];
    return { dependents, notes, prepare };
  } catch (error) {
    throw error instanceof EngineError && error.status === 403 ? tokenRefused(error) : error;
  } finally {
    await Promise.all(running.map(({ client }) => client.close()));
  }
}

const NOTHING_RUNS: Obstacle = [
  "none of the stack's servers runs Vault or OpenBao",
  'Start and unseal it. For a new cluster, run `quorate deploy ENV`.',
];
const NO_LEADER: Obstacle = [
  "none of the stack's servers runs its active node",
  'Unseal all of its servers, and list them all in the stack.',
];

function refusal(obstacles: readonly Obstacle[]): QuorateError {
  const numbered = (part: 0 | 1) =>
    obstacles.map((one, at) => `${obstacles.length > 1 ? `${at + 1}. ` : ''}${one[part]}`).join('\n');
  return new QuorateError(
    'QRT-ADOPT',
    `the cluster cannot be taken over yet:\n${numbered(0)}`,
    `${numbered(1)}\nNothing was changed.`,
  );
}

/** One request at a time: each connection is an SSH session. */
async function apiObstacles(
  stack: PlannedStack,
  servers: readonly Reached[],
  leader: EngineClient,
): Promise<Obstacle[]> {
  const { policies, ttl } = await leader.token.lookupSelf();
  const [peers, state] = [await leader.raft.configuration(), await leader.autopilot.state()];
  const members = peers.map(({ node_id: id, address, voter }) => ({
    id,
    address,
    voter,
    healthy: state?.servers[id]?.healthy ?? null,
  }));
  const mounts = Object.keys({ ...(await leader.mounts.list()), ...(await leader.auth.list()) });
  const plugins = lackedByImage(await neededPlugins(leader), stack.image_plugins);
  return [
    ...clusterObstacles(stack.engine, { policies, members, mounts }),
    ...memberObstacles(servers, members),
    ...(await raftNameObstacles(servers, members)),
    ...obstaclesAmong([
      [
        ttl > 0 && ttl < TOKEN_TTL,
        `the token expires in ${ttl} s`,
        `Give one that lasts at least ${TOKEN_TTL / 60} minutes.`,
      ],
      [
        plugins.length > 0,
        `the stack is missing external plugins that it uses: ${plugins.map(pluginLabel).join(', ')}`,
        `Copy their files from the servers' \`plugin_directory\` to plugins/, and add image: { plugins: [${plugins.map(stackEntry).join(', ')}] }.`,
      ],
    ]),
  ];
}

async function certificateObstacles(
  { servers, client_tls }: PlannedStack,
  environment: Environment,
): Promise<Obstacle[]> {
  const { hosting } = await environment.clientAt({ type: 'hosts' });
  const each = servers.map(async ({ host, addresses: [address = ''], listener }): Promise<Obstacle[]> => {
    try {
      if (listener) await hosting?.assertCertificate(host, { address, listener, expected: client_tls ?? null });
      return [];
    } catch (error) {
      if (error instanceof QuorateError) return [[error.message, error.fix]];
      throw error;
    }
  });
  return (await Promise.all(each)).flat();
}

/** Credentials that the operator has stored take the place of those on the servers. */
async function sealSecret({ seal }: PlannedStack, { seal: installed }: Discovery, { working }: Environment) {
  if (seal.type === 'static') {
    const { secret } = installed;
    if (secret) return { secret, prepare: () => ensureStaticSealKey(working, seal.key_id, secret) };
    throw refusal([['the key of its static seal cannot be read', 'Restore the file that `current_key` names.']]);
  }
  const id = credentialsIdOf({ seal });
  if (id === undefined) return { secret: undefined, prepare: async () => undefined };
  const secret = (await storedCredentials(working, id)) ?? installed.secret ?? (await sealCredentials(working, id));
  return { secret, prepare: async () => void (await keepSealCredentials(working, id, secret)) };
}
