import { isIPv4 } from 'node:net';
import { type ClusterSpec, type JobContext, specialPlugins } from '../../cluster/index.js';
import {
  type AuditDevice,
  type EngineClient,
  EngineError,
  EngineUnreachable,
  engineCapabilities,
  type SealStatus,
} from '../../engine/index.js';
import {
  CERTIFICATE_MOUNT,
  type EngineRelease,
  hasPortBlock,
  ipOf,
  isWithin,
  pluginLabel,
  QuorateError,
  RENEWAL_MOUNT,
  reasonOf,
} from '../../schema/index.js';
import { canShare, toShamir } from './keys.js';
import { type MixedView, tokenRefused } from './mixed-cluster.js';
import { type ForeignPlugin, lackedByImage, neededPlugins, stackEntry } from './plugins.js';
import { upstreamVersion } from './version.js';

/** What decides whether machines may join a running cluster that Quorate did not create. */
export interface Candidate {
  /** Only Vault says whether it is the Enterprise edition; OpenBao has no such field. */
  readonly enterprise: boolean | undefined;
  readonly seal: Pick<SealStatus, 'type' | 'storage_type' | 'version'>;
  /** Policies of the person's token. */
  readonly policies: readonly string[];
  readonly members: MixedView['members'];
  /** Paths of its secrets engines and auth methods, each with a slash at its end. */
  readonly mounts: readonly string[];
  /** Plugins that its mounts use and that the engine of our machines lacks, as `ldap (auth/ldap/)`. */
  readonly missingPlugins: readonly string[];
  /** External plugins that it needs and that the image of our machines does not have as its catalog names them. */
  readonly externalPlugins: readonly ForeignPlugin[];
  /** Whether a new leader could open an audit device of the cluster wherever it runs. */
  readonly audited: boolean;
  /** Networks (CIDR) from which our machines let members connect; null when they let in everybody. */
  readonly networks: readonly string[] | null;
}

/** What is in the way, and what to do about it. */
export type Obstacle = readonly [what: string, fix: string];

type Conditional = readonly (readonly [boolean, ...Obstacle])[];

/** Those whose condition holds. */
export function obstaclesAmong(obstacles: Conditional): Obstacle[] {
  return obstacles.filter(([isThere]) => isThere).map(([, what, fix]) => [what, fix]);
}

export function firstObstacle(obstacles: Conditional): Obstacle | null {
  return obstaclesAmong(obstacles)[0] ?? null;
}

/**
 * Asks the server for its cluster without a token, so that none goes to a server of another CA.
 *
 * @returns id of the cluster
 * @throws QuorateError `QRT-ADOPT` when nothing answers there, or a sealed or empty server
 */
export async function identify(server: EngineClient): Promise<string> {
  const { body } = await server
    .withToken(() => undefined)
    .health()
    .catch((cause: unknown) => {
      if (!(cause instanceof EngineUnreachable)) throw cause;
      throw new QuorateError(
        'QRT-ADOPT',
        reasonOf(cause),
        'Check the address, the network, and that --ca-file contains the CA that issued its certificate. Nothing was changed.',
        { cause },
      );
    });
  if (body?.cluster_id !== undefined && !body.sealed) return body.cluster_id;
  throw new QuorateError(
    'QRT-ADOPT',
    `${server.address} is ${body?.initialized === false ? 'not initialized' : 'sealed or not a member of a cluster'}`,
    'Specify an unsealed server, for example the leader. Nothing was changed.',
  );
}

/**
 * Refuses a cluster that our machines cannot join without a risk for it. Reads only.
 *
 * @throws QuorateError `QRT-ADOPT` with what is in the way and its fix
 */
export async function assertFits({ access, spec }: JobContext, { engine, members }: MixedView): Promise<void> {
  const [health, seal, token, secrets, logins, devices, special] = await Promise.all([
    engine.health(),
    engine.sealStatus(),
    engine.token.lookupSelf(),
    engine.mounts.list(),
    engine.auth.list(),
    engine.audit.list(),
    specialPlugins(engine),
  ]).catch((error: unknown) => {
    throw error instanceof EngineError && error.status === 403 ? tokenRefused(error) : error;
  });
  const [node = ''] = Object.values(spec.members).map(({ machine_id }) => machine_id);
  const agent = await access.platform.agent(node);
  const builtIn = special.length === 0 ? null : await agent.plugins();
  const known = [...(builtIn?.auth ?? []), ...(builtIn?.secret ?? [])];
  const admitted = (await agent.status()).identity.access?.members;
  // Nodes on their servers' own addresses always admit those servers.
  const servers = Object.values(spec.members).flatMap(({ address }) => (hasPortBlock(address) ? ipOf(address) : []));
  const obstacle = obstacleTo(spec, {
    enterprise: health.body?.enterprise,
    seal,
    policies: token.policies,
    members,
    mounts: [...Object.keys(secrets), ...Object.keys(logins)],
    missingPlugins: special.filter((plugin) => !known.includes(plugin.split(' ')[0] ?? '')),
    externalPlugins: lackedByImage(await neededPlugins(engine), spec.image_plugins ?? []),
    audited: opensAnywhere(devices),
    networks: admitted ? [...admitted, ...servers] : null,
  });
  if (obstacle === null) return;
  throw new QuorateError('QRT-ADOPT', obstacle[0], `${obstacle[1]} Nothing was changed.`);
}

/** Whether a new leader can open an audit device wherever it runs. Without any device it needs none. */
export function opensAnywhere(devices: Readonly<Record<string, Pick<AuditDevice, 'type' | 'options'>>>): boolean {
  const all = Object.values(devices);
  const paths = ['stdout', 'discard', '/dev/null'];
  const isAnywhere = ({ type, options }: (typeof all)[number]) =>
    type === 'file' && paths.includes((options['file_path'] ?? '').toLowerCase());
  return all.length === 0 || all.some(isAnywhere);
}

/** Only Vault says in its health which edition it is. Vault did not before 1.16, and OpenBao begins with 2.0. */
export function releaseOf({ enterprise, seal: { version } }: Pick<Candidate, 'enterprise' | 'seal'>): EngineRelease {
  return {
    name: enterprise === undefined && !version.startsWith('1.') ? 'openbao' : 'vault',
    version: upstreamVersion(version),
  };
}

/** How share holders make a root token. Newer releases refuse that by default to callers without a token. */
export function wayToRoot(release: EngineRelease): string {
  const { ceremoniesByListener, ceremoniesByReload } = engineCapabilities(release);
  if (ceremoniesByListener) {
    return 'Key shares generate one at `sys/generate-root/attempt` of a listener that has `disable_unauthed_generate_root_endpoints = false`.';
  }
  const first = ceremoniesByReload
    ? ' once the configuration has `enable_unauthenticated_access = ["generate-root"]`'
    : '';
  return `\`vault operator generate-root\` generates one${first}.`;
}

/** What is in the way wherever the new nodes run. */
export function clusterObstacles(
  running: EngineRelease,
  { policies, members, mounts }: Pick<Candidate, 'policies' | 'members' | 'mounts'>,
): Obstacle[] {
  const sick = members.filter(({ voter, healthy }) => !voter || healthy !== true).map(({ id }) => id);
  const ours = mounts.filter((path) => [`${CERTIFICATE_MOUNT}/`, `${RENEWAL_MOUNT}/`].includes(path));
  return obstaclesAmong([
    [
      !policies.includes('root'),
      'the token in VAULT_TOKEN is not a root token',
      `Changing members and logins needs a root token. ${wayToRoot(running)} Revoke it afterwards.`,
    ],
    [
      sick.length > 0,
      `its members ${sick.join(', ')} are not all healthy voters`,
      'Repair it first: `vault operator raft autopilot state` shows what is wrong.',
    ],
    [
      ours.length > 0,
      `it has ${ours.join(' and ')}, which Quorate creates in its own clusters`,
      'If no Quorate manages it any more, disable these mounts.',
    ],
  ]);
}

/** The first thing that is in the way; null when nothing is. */
export function obstacleTo(
  { engine, seal: wanted, environment }: Pick<ClusterSpec, 'engine' | 'seal' | 'environment'>,
  { enterprise, seal, policies, members, mounts, missingPlugins, externalPlugins, audited, networks }: Candidate,
): Obstacle | null {
  const running = releaseOf({ enterprise, seal });
  const strangers = networks === null ? [] : members.filter(({ address }) => !isAdmitted(networks, address));
  const [unfit] = clusterObstacles(running, { policies, members, mounts });
  if (unfit) return unfit;
  return firstObstacle([
    [
      seal.storage_type !== 'raft',
      `its storage is ${seal.storage_type ?? 'unknown'}, and only members of a raft cluster can be joined`,
      'Move it to raft first: `vault operator migrate`.',
    ],
    [
      enterprise === true,
      'it is Vault Enterprise, and joining running Enterprise clusters is untested',
      `Import it from a snapshot: quorate adopt ${environment} --snapshot FILE.`,
    ],
    [
      running.name !== engine.name || running.version !== engine.version,
      `it runs ${running.name} ${running.version}, and the machines have ${engine.name} ${engine.version}: a leader of one could write data that the other cannot read`,
      `Deploy the machines with Engine.${running.name}('${running.version}'); after the takeover, a deploy upgrades it.`,
    ],
    [
      seal.type !== 'shamir' && !canShare(seal.type, wanted.type),
      `it is sealed by ${seal.type}, whose key these machines would need`,
      toShamir(seal.type),
    ],
    [
      seal.type === 'shamir' && wanted.type !== 'shamir',
      `it is sealed by Shamir, and the machines by ${wanted.type}: members of one cluster have the same seal`,
      'Deploy the machines with Seal.shamir(). After the takeover, a deploy can migrate it to any other seal.',
    ],
    [
      missingPlugins.length > 0,
      `the engine of the machines lacks plugins that its mounts use: ${missingPlugins.join(', ')}`,
      'Choose a build of the engine that has them, or disable these mounts if nobody needs them.',
    ],
    [
      externalPlugins.length > 0,
      `the image of the machines is missing external plugins that it uses: ${externalPlugins.map(pluginLabel).join(', ')}`,
      `Copy their files from the \`plugin_directory\` of its servers to plugins/, deploy the stack with image: { plugins: [${externalPlugins.map(stackEntry).join(', ')}] }, and adopt again.`,
    ],
    [
      !audited && !engineCapabilities(running).auditByApi,
      'none of its audit devices can be opened on other machines, and an engine that can open none refuses to become active',
      'Add `audit "file" "anywhere" { options { file_path = "stdout" } }` to the configuration of each of its servers, and send them SIGHUP.',
    ],
    [
      strangers.length > 0,
      `the machines accept members only from ${networks?.join(', ')}, which excludes ${strangers.map(({ id, address }) => `${id} (${address})`).join(', ')}`,
      `Import it from a snapshot: quorate adopt ${environment} --snapshot FILE.`,
    ],
  ]);
}

/** Whether a member's address is in one of these networks. A name is left to the join, which will show it. */
function isAdmitted(networks: readonly string[], address: string): boolean {
  const host = address.replace(/:\d+$/, '');
  return !isIPv4(host) || isWithin(host, networks);
}
