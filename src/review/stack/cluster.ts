// Rows for `quorate_cluster`.
import { isBefore, isSecondary, PORTS } from '../../schema/index.js';
import type { quorateCluster, StateOf } from '../../schema/resources/index.js';
import { field, isRecord, stringField } from '../value/json.js';
import { UNKNOWN } from '../value/show.js';
import { policyEffects } from '../verdict/vault/policy.js';
import { keysOf } from './compare.js';
import { ENGINE_OPTIONS, LEASE } from './engine-options.js';
import { PLUGINS } from './image.js';
import { KEYS } from './keys.js';
import { RECORDS } from './records.js';
import {
  always,
  block,
  breaks,
  DERIVED,
  type Difference,
  derived,
  direction,
  type Effect,
  entries,
  HARMLESS,
  type Judge,
  type Leaf,
  otherCode,
  presence,
  type Rows,
  textOf,
  unprotected,
  weaker,
} from './row.js';

const engine: Judge = ({ before, after }) => {
  const [from, to] = [before, after].map((one) => textOf(field(one, 'name')));
  const [old, next] = [before, after].map((one) => textOf(field(one, 'version')));
  const related = ['QRV-ENGINE-ONE-WAY', 'QRV-ENGINE-DOWNGRADE'] as const;
  if (from !== to) {
    const summary = `${from} ${old} → ${to} ${next}`;
    return [{ summary, related, code: 'QRV-ENGINE-REPLACED', reason: 'no way back', irreversible: 'no way back' }];
  }
  const isOlder = isBefore(`${next}`, `${old}`, 3);
  const irreversible = isOlder
    ? 'restoring the older snapshot discards later writes'
    : 'one-way once a new node has led';
  return [{ summary: `${from} ${old} → ${next}`, related, irreversible }];
};

const policy: Judge = ({ option, key, before, after }) => {
  const effects = policyEffects(textOf(before ?? ''), textOf(after ?? ''), {
    holders: `tokens with the policy ${key}`,
    isUsed: before !== null,
  });
  if (after === null) {
    const lost: Effect = { code: 'QRV-ACCESS-LOST', clients: `tokens with the policy ${key} lose what it allows` };
    return [lost, ...effects.filter(({ code }) => code === 'QRV-IAM-DENY-REMOVED')];
  }
  return effects.length === 0 && before !== null
    ? [{ summary: `${option} is rewritten, and grants the same` }]
    : effects;
};

/** Disabling an auth method deletes everything in it. A refresh counts that into `auth_contents`. */
function disabled({ key, resource }: Difference): Effect {
  const counts = ['auth_contents', key, 'counts'].reduce(field, resource.before);
  const contents = isRecord(counts)
    ? Object.entries(counts)
        .map(([noun, count]) => `${textOf(count)} ${noun}${count === 1 ? '' : 's'}`)
        .join(', ')
    : 'its roles and users (not counted)';
  const irreversible = `deletes ${contents} and its configuration, and revokes all its tokens`;
  return { code: 'QRV-ACCESS-LOST', reason: irreversible, irreversible, clients: `nobody can log in at auth/${key}` };
}

const authMethod: Judge = (difference) => {
  const { option, before, after, resource } = difference;
  const [from, to] = [field(before, 'type'), field(after, 'type')];
  if (before === null) return [];
  if (after !== null)
    return from === to
      ? null
      : [{ ...disabled(difference), summary: `${option}.type: ${textOf(from)} → ${textOf(to)}` }];
  const [had, has] = [field(resource.before, 'auth_methods'), field(resource.after, 'auth_methods')];
  const successor = keysOf(has).find((path) => !field(had, path) && field(field(has, path), 'type') === from);
  const renamed = {
    summary: `${option} is renamed to ${successor}`,
    detail: `nothing is moved: ${successor} starts empty`,
  };
  return [{ ...disabled(difference), ...(successor !== undefined && renamed) }];
};

/** The different values that the entries of a map have in one attribute. */
function distinct(map: unknown, attribute: string): string[] {
  return [...new Set(keysOf(map).map((key) => stringField(field(map, key), attribute) ?? UNKNOWN))].sort();
}

/** Ids and addresses change with every replacement, and are no edit. The quorum's rules judge unknown members. */
const members: Judge = ({ before, after }) => {
  if (!isRecord(before) || !isRecord(after)) return null;
  const shapeOf = (map: unknown) => {
    const nonVoters = keysOf(map).filter(isSecondary).length;
    return { nodes: keysOf(map).length - nonVoters, followers: nonVoters, zones: distinct(map, 'zone').join(', ') };
  };
  const [had, has] = [shapeOf(before), shapeOf(after)];
  const counts = (['nodes', 'followers'] as const).filter((name) => had[name] !== has[name]);
  const isMoved = counts.length === 0 && had.zones !== has.zones && !has.zones.includes(UNKNOWN);
  const summary = (isMoved ? (['zones'] as const) : counts)
    .map((name) => `${name}: ${had[name]} → ${has[name]}`)
    .join('; ');
  if (summary === '') return null;
  const loss = has.followers < had.followers && unprotected('fewer nodes can take over when the primary site is lost');
  return [{ summary, related: ['QRV-QUORUM-SHRINK', 'QRV-QUORUM-ZONE'], ...loss }];
};

/** Whether the members get an image that none has yet. */
export function hasNewImage(before: unknown, after: unknown): boolean {
  const [had = [], has = []] = [before, after].map((values) => distinct(field(values, 'members'), 'image'));
  return had.length > 0 && has.some((image) => image !== UNKNOWN && !had.includes(image));
}

const hosts: Judge = ({ before, after, resource }) => {
  const [had, has] = [distinct(before, 'address'), distinct(after, 'address')];
  const [gone, added] = [had.filter((one) => !has.includes(one)), has.filter((one) => !had.includes(one))];
  if (before === null || !isRecord(after) || gone.length + added.length === 0) return null;
  const summary = `hosts: ${[...gone.map((one) => `${one} is removed`), ...added.map((one) => `${one} is added`)].join(', ')}`;
  const isDirect = gone.length > 0 && !field(resource.after, 'balancer_address');
  return [{ summary, ...(isDirect && { clients: 'clients must use the servers that are listed now' }) }];
};

const STALE_READS: Leaf = {
  default: false,
  judge: direction({ up: breaks('a read after a write may return the old value') }),
};
const OTHER_CA = breaks('clients that do not trust the new CA cannot connect');
const OTHER_ADDRESS = breaks('every client of the old address fails');
const COMMAND = otherCode('the command runs with the credentials of whoever deploys');
const PROXIED = weaker('outbound connections take another route');
/** Removing one of several CAs trusts nothing new. */
const trustedCas: Judge = ({ before, after }) => {
  const [from, to] = [before, after].map(
    (one) => textOf(one).match(/CERTIFICATE-----[^-]+-----END/g) ?? ([] as string[]),
  );
  const trustsMore = after === UNKNOWN || to?.some((pem) => !from?.includes(pem));
  return [
    trustsMore
      ? weaker('outbound connections trust another CA')
      : breaks('servers with a certificate of a removed CA are no longer trusted'),
  ];
};
const LAX_AUTOPILOT = { code: 'QRV-CHECK-REMOVED', reason: 'autopilot takes nodes for healthy more readily' } as const;

export const CLUSTER: Rows<StateOf<(typeof quorateCluster)['attributes']>> = {
  engine: { whole: engine, fields: { name: DERIVED, version: DERIVED } },
  members: { name: 'nodes', judge: members, takesUnknown: true },
  hosts: { judge: hosts, takesUnknown: true },
  ...KEYS,
  ...RECORDS,
  name: { judge: always(breaks('certificates no longer have the old name')) },
  balancer_address: { name: 'address', judge: presence({ changed: OTHER_ADDRESS, removed: OTHER_ADDRESS }) },
  port: { default: PORTS.api, judge: always(breaks('every client breaks until it uses the new port')) },
  names: { judge: entries({ removed: breaks('clients of a removed name reject the certificate') }) },
  names_certificate: {
    name: 'certificate',
    whole: ({ before, after }) =>
      before !== null && after !== null ? null : [OTHER_CA, ...(field(after, 'command') ? [COMMAND] : [])],
    fields: {
      command: { format: 'hidden', judge: presence({ added: COMMAND, changed: COMMAND }) },
      // The deploy verifies these against the roots.
      certificate: HARMLESS,
      key: HARMLESS,
      roots: { judge: always(OTHER_CA) },
    },
  },
  client_tls: {
    name: 'certificate',
    whole: ({ before, after }) => (before !== null && after !== null ? null : [OTHER_CA]),
    fields: { url: DERIVED, names: DERIVED, roots: { format: 'hidden', judge: always(OTHER_CA) } },
  },
  settings: {
    name: '',
    fields: {
      performance_multiplier: { default: 1, judge: direction({ up: { clients: 'a lost leader is replaced later' } }) },
      ui: {
        default: false,
        judge: direction({ up: { clients: 'the web UI is served' }, down: { clients: 'the web UI is gone' } }),
      },
      measure: { ...HARMLESS, default: true },
    },
  },
  standby_reads: STALE_READS,
  follower_reads: { ...STALE_READS, name: 'followers.reads' },
  max_entry_size: { default: 1024 ** 2, judge: direction({ down: breaks('larger entries can no longer be written') }) },
  engine_options: { name: '', fields: ENGINE_OPTIONS },
  proxy: {
    whole: block({ added: PROXIED, removed: PROXIED }),
    fields: { url: { judge: always(PROXIED) }, except: { judge: entries({ added: PROXIED, removed: PROXIED }) } },
  },
  ca_certificates: { format: 'hidden', judge: trustedCas },
  autopilot: {
    fields: {
      last_contact_threshold: { default: 10, format: 'seconds', judge: direction({ up: LAX_AUTOPILOT }) },
      max_trailing_logs: { default: 1000, judge: direction({ up: LAX_AUTOPILOT }) },
      server_stabilization_time: { default: 10, format: 'seconds', judge: direction({ down: LAX_AUTOPILOT }) },
    },
  },
  policies: { each: { format: 'hidden', judge: policy } },
  auth_methods: {
    each: {
      whole: authMethod,
      fields: {
        type: DERIVED,
        description: { ...HARMLESS, format: 'hidden' },
        default_lease_ttl: LEASE,
        max_lease_ttl: LEASE,
      },
    },
  },
  image_plugins: PLUGINS,
  hook: {
    whole: block({
      added: COMMAND,
      removed: { code: 'QRV-CHECK-REMOVED', reason: 'new nodes vote without your check' },
    }),
    fields: {
      command: { format: 'hidden', judge: always(COMMAND) },
      timeout: { ...HARMLESS, default: 300, format: 'seconds' },
    },
  },
  standby_of: {
    // Once the machines have a cluster, the option has no effect.
    judge: ({ before, resource }) =>
      before === null || field(resource.before, 'cluster_id')
        ? []
        : [unprotected(`${textOf(before)} can no longer fail over to these machines`)],
  },
  allow_unknown_version_pair: {
    default: false,
    judge: direction({ up: { code: 'QRV-CHECK-REMOVED', reason: 'untested upgrades run without a trial' } }),
  },
  deletion_protection: { default: true, judge: direction({ down: { related: ['QRV-PROTECTION-OFF'] } }) },
  ...derived('environment', 'id', 'cluster_id', 'converged', 'down', 'drift', 'plugins', 'executable_audit'),
  ...derived('auth_contents', 'second_leads', 'leaderless', 'stranded_snapshots', 'membership_plan'),
};
