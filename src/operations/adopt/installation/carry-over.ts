// Which settings of an installation a stack can have. Text is copied only from attributes that are known to hold no
// secret, and what is left behind is listed without its value.
import { engineCapabilities, optionsProblem, refusedKeys } from '../../../engine/index.js';
import {
  type EngineOptions,
  engineOptions,
  entrySize,
  outwardProxy,
  parseDuration,
  visible,
} from '../../../schema/index.js';
import type { Discovery } from './read.js';
import { sealSources } from './seal.js';
import { isTrue, OVERRIDES, type Setting } from './settings.js';

/** The settings of an installation, as far as a stack can have them. Holds no secret. */
export interface CarriedOver {
  /** Their `configuration` is JSON. */
  readonly options: EngineOptions;
  /** Properties of `HaCluster`. */
  readonly cluster: Readonly<Record<string, unknown>>;
  readonly left: readonly LeftBehind[];
}

/** A setting that the stack does not have. */
type LeftBehind = readonly [name: string, reason: string];

type Tree = Readonly<Record<string, unknown>>;
type Convert = (text: string) => unknown;

const list = (text: string) => text.split(/[\s,]+/).filter(Boolean);
const lower: Convert = (text) => text.toLowerCase().replace(/^err$/, 'error').replace('warning', 'warn');

/** Attributes that are options of the engine, in an order in which each is valid without the later ones. */
const OPTIONS: readonly (readonly [attribute: RegExp, option: string, Convert])[] = [
  [/^(log_level|log_format)$/, '$1', lower],
  [/^max_lease_ttl$/, '$&', parseDuration],
  [/^default_lease_ttl$/, '$&', parseDuration],
  [/^default_(max_request_duration)$/, '$1', parseDuration],
  [/^listener.tcp.(max_request_duration)$/, '$1', parseDuration],
  [/^listener.tcp.(max_request_size)$/, '$1', Number],
  [/^listener.tcp.(tls_min_version)$/, '$1', String],
  [/^listener.tcp.x_forwarded_for_authorized_addrs$/, 'forwarded_for.from', list],
  [/^listener.tcp.x_forwarded_for_hop_skips$/, 'forwarded_for.hop_skips', Number],
  [/^listener.tcp.proxy_protocol_authorized_addrs$/, 'proxy_protocol.from', list],
  [/^listener.tcp.custom_(response_headers\..+)$/, '$1', String],
  [/^telemetry.(statsd|statsite|dogstatsd)_addr(ess)?$/, 'telemetry.$1_address', String],
  [/^telemetry.dogstatsd_tags$/, '$&', list],
  [/^(user_lockout.\w+).lockout_threshold$/, '$1.threshold', Number],
  [/^(user_lockout.\w+).lockout_(duration|counter_reset)$/, '$1.$2', parseDuration],
  [/^(user_lockout.\w+).disable_lockout$/, '$1.disabled', isTrue],
];

/** As `NAME=VALUE`: what the stack has in another form, what each node has of its own, and what nodes have anyway. */
const COVERED = [
  /^(api_addr|cluster_addr|cluster_name|ui|disable_standby_reads|pid_file|telemetry|seal\.\w+|seal\.\w+\.disabled)=/,
  // Listed with what depends on the installation.
  /^service_registration\b/,
  /^storage.raft.(path=|node_id=|retry_join|performance_multiplier=)/,
  /^listener.tcp.(address|cluster_address|tls_disable|tls_cert_file|tls_key_file|tls_client_ca_file)=/,
  /^(disable_mlock|telemetry.disable_hostname)=(true|1)$/,
  /^(disable_clustering|listener.tcp.(tls_require_|tls_disable_|x_forwarded_for_reject_)\w+)=(false|0)$/,
  /^seal.transit.(tls_skip_verify|disable_renewal)=(false|0)$/,
  /^(listener.tcp.proxy_protocol_behavior=allow_authorized|telemetry.prometheus_retention_time=24h)$/,
];

/** The blocks whose numbers, periods and booleans go into `configuration`, and the texts that do. */
const SECTION = /^(storage\.raft\.|listener\.tcp\.(\w+\.)?|telemetry\.)?(?!log_rotate|plugin_)\w+$/;
const TEXT =
  /^(audit\..+|log_requests_level|detect_deadlocks|listener.tcp.tls_(cipher_suites|max_version)|telemetry.(metrics_prefix|prefix_filter))$/;

const REASONS: readonly (readonly [RegExp, string])[] = [
  [/^disable_mlock/, 'nodes do not lock memory; their units forbid swapping'],
  [/^log_(file|rotate)/, 'read the log with `quorate logs`'],
  [/^plugin/, 'plugins belong in `image.plugins`; the plan prints the entries of those in use'],
  [/^audit\.(?!(file|socket|syslog)\.)/, 'unless it holds a secret, copy its stanza to the option `configuration`'],
  [/proxy_protocol_behavior/, "list the proxy's addresses in the option `proxyProtocol`"],
  [/^seal/, "a stack's seal has no such option"],
];
const VARIABLES = /^(VAULT_|BAO_|AWS_|AZURE_|GOOGLE_|GO[A-Z]+$|SSL_CERT_)/;

export function carryOver({ installation, settings, process }: Omit<Discovery, 'seal'>): CarriedOver {
  const ofSeal = sealSources(installation.seal);
  const { cluster, left } = clusterOf({ installation, settings, process });
  const named = engineOptions.safeParse({ cluster_name: installation.clusterName }).data;
  let [options, configuration]: [Tree, Tree] = [{ ...named }, {}];
  if (!named && installation.clusterName) left.push(['cluster_name', '`clusterName` takes printable ASCII characters']);
  const rank = ([name]: readonly [string, Setting]) => OPTIONS.findIndex(([attribute]) => attribute.test(name));
  const latest = new Map(settings.all.map((one) => [one.path.join('.'), withPlainBoolean(one)]));
  for (const [name, { path, value }] of [...latest].sort((a, b) => rank(a) - rank(b))) {
    if (COVERED.some((covered) => covered.test(`${name}=${value}`)) || name === 'storage.raft.max_entry_size') continue;
    if (path[0] === 'seal' && ofSeal.includes(path[2] ?? '')) continue;
    const [attribute, option = '', convert] = OPTIONS.find(([one]) => one.test(name)) ?? [];
    let problem: string | null;
    if (attribute && convert) {
      // Engines join the values of a header in this way.
      const text = [value].flat().join(name.includes('response_headers') ? '; ' : ',');
      const next = withValue(options, name.replace(attribute, option).split('.'), convert(text));
      const { data, error } = engineOptions.safeParse(next);
      problem = data ? optionsProblem(data) : (error.issues[0]?.message ?? 'invalid');
      if (problem === null) options = next;
    } else {
      problem = REASONS.find(([pattern]) => pattern.test(name))?.[1] ?? verbatimProblem(name, { path, value });
      if (problem === null) configuration = withValue(configuration, path, typed({ path, value }));
    }
    if (problem !== null) left.push([name, problem]);
  }
  const known = [
    ...Object.keys(OVERRIDES),
    ...ofSeal,
    'VAULT_SEAL_TYPE',
    'VAULT_ADDR',
    'VAULT_CACERT',
    'BAO_CONFIG_PATH',
  ];
  const isKnown = (name: string) => known.includes(name) || known.includes(name.replace(/^BAO_/, 'VAULT_'));
  const variables = Object.keys(process.env).filter((name) => VARIABLES.test(name) && !isKnown(name));
  for (const name of variables) left.push([name, 'nodes get no environment variables']);
  for (const [name] of process.flags) if (!/^(config$|log-)/.test(name)) left.push([`-${name}`, 'nodes get no flags']);
  // Once a node has been the leader, the old installation can lead again only if the cluster has a device that it can open.
  if (!engineCapabilities(installation.engine).auditByApi && !configuration['audit'])
    configuration = withValue(configuration, ['audit', 'file', 'stdout', 'options', 'file_path'], 'stdout');
  const verbatim = Object.keys(configuration).length > 0 && { configuration: JSON.stringify(configuration) };
  return {
    options: engineOptions.parse({ ...options, ...verbatim }),
    cluster,
    left: left.map(([name, reason]) => [visible(name), visible(reason)]),
  };
}

/** Engines accept the `"True"` that Ansible writes. Headers and the options of audit devices are texts. */
function withPlainBoolean({ path, value }: Setting): Setting {
  const isText = path[0] === 'audit' || path.includes('custom_response_headers');
  return { path, value: !isText && /^(true|false)$/i.test(`${value}`) ? `${value}`.toLowerCase() : value };
}

function clusterOf({ installation: { engine }, settings, process: { env } }: Omit<Discovery, 'seal'>) {
  const hasStandbyReadsByDefault =
    engineCapabilities(engine).standbysAnswerThemselves && !settings.get('disable_standby_reads');
  const size = settings.get('storage.raft.max_entry_size');
  const maxEntrySize = entrySize.safeParse(Number(size)).data;
  const variable = (name: string) => env[name] || env[name.toLowerCase()];
  const url = variable('HTTPS_PROXY') ?? variable('HTTP_PROXY');
  const proxy = outwardProxy.safeParse({ url, except: list(variable('NO_PROXY') ?? '') }).data;
  const cluster = {
    // The engines' default is 5.
    performanceMultiplier: Math.min(10, Number(settings.get('storage.raft.performance_multiplier')) || 5),
    ui: isTrue(settings.get('ui')),
    ...(!isTrue(settings.get('disable_standby_reads') ?? 'true') && { standbyReads: true }),
    ...(maxEntrySize && { maxEntrySize }),
    ...(proxy && { proxy }),
  };
  const left: LeftBehind[] = [];
  if (size && !maxEntrySize) left.push(['storage.raft.max_entry_size', '`maxEntrySize` takes 1 to 32 MiB']);
  if (url && !proxy) left.push(['HTTPS_PROXY', '`proxy` takes http://host:port, without a login']);
  if (hasStandbyReadsByDefault)
    left.push(['reads on standbys', 'the leader will answer them, unless you set `standbyReads: true`']);
  return { cluster, left };
}

/** Why an attribute cannot go into `configuration`; null if it can. */
function verbatimProblem(name: string, { path, value }: Setting): string | null {
  // As text, so that a numeric PIN counts as a secret.
  const checked = path[0] === 'audit' ? typed({ path, value }) : value;
  const configuration = JSON.stringify(withValue({}, path, checked));
  const refused = optionsProblem({ configuration });
  if (refused !== null) return refusedKeys(configuration)[0]?.reason ?? refused;
  const isPlain = SECTION.test(name) && (typed({ path, value }) !== value || parseDuration(`${value}`) >= 0);
  return isPlain || TEXT.test(name) ? null : 'unless it is a secret, add it to the option `configuration`';
}

/** An empty list stands for an empty block. The options of audit devices are texts. */
function typed({ path, value }: Setting): unknown {
  if (path[0] === 'audit' && path.at(-1) !== 'local') return typeof value === 'string' ? value : {};
  return typeof value === 'string' && /^(true|false|0|-?[1-9]\d{0,14})$/.test(value) ? JSON.parse(value) : value;
}

function withValue(tree: Tree, [name = '', ...below]: readonly string[], value: unknown): Tree {
  return { ...tree, [name]: below.length === 0 ? value : withValue((tree[name] ?? {}) as Tree, below, value) };
}

/** What a stack with the settings of the first server leaves behind of all. */
export function leftBehind(servers: readonly (readonly [address: string, CarriedOver])[]): LeftBehind[] {
  const [first, ...others] = servers.map(([address, { options, cluster }]) => {
    const values: Tree = { ...options, ...cluster };
    return { address, values };
  });
  const differing = others.flatMap(({ address, values }) =>
    Object.keys({ ...first?.values, ...values })
      .filter((name) => JSON.stringify(values[name]) !== JSON.stringify(first?.values[name]))
      .map((name): LeftBehind => [`${name} of ${address}`, `all nodes get that of ${first?.address}`]),
  );
  return [...new Map([...servers.flatMap(([, { left }]) => left), ...differing])];
}
