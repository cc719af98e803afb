import { rootCertificates } from 'node:tls';
import {
  Audit,
  Certificate,
  Custody,
  Engine,
  type EngineOptionsProps,
  type HaClusterProps,
  Platform,
  Seal,
  Snapshots,
} from '../../../src/constructs/index.js';
import { RECIPIENTS } from '../stacks/synth.js';

type Props = Partial<HaClusterProps>;

/** Two versions of a stack, and the findings of the option from the first to the second and back, without `QRV-`. */
export type Case = readonly [option: string, first: Props, second: Props, forth: string, back: string];

/** Cases for the members of one object, which `stackWith` puts into a stack. */
export function casesOf<T>(
  stackWith: (props: T) => Props,
  cases: readonly (readonly [string, NoInfer<T>, NoInfer<T>, string, string])[],
): Case[] {
  const firsts = new Map(cases.map(([, first]) => [JSON.stringify(first), stackWith(first)]));
  return cases.map(([option, first, second, forth, back]) => [
    option,
    firsts.get(JSON.stringify(first)) ?? {},
    stackWith(second),
    forth,
    back,
  ]);
}

export const [WEAKER, BREAK, CODE, OFF, MOVED, UNKNOWN] = [
  'SETTING-WEAKER',
  'CLIENTS-BREAK',
  'CODE-CHANGED',
  'PROTECTION-OFF',
  'DESTINATION-CHANGED',
  'VALUE-UNKNOWN',
] as const;
const [SEAL, HOLDERS, CHECK] = ['SEAL-CHANGED', 'KEY-POLICY', 'CHECK-REMOVED'] as const;

export const hostKey = (letter: string) => `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${letter.repeat(43)}`;
const from = ['10.0.0.0/24'];
const hourly = Snapshots.every('1h');
const audit = Audit.toServer('tls://logs.example:6514');
const bucket = { bucket: 'copies', region: 'eu-west-1' };
const dir = { host: 'backup.example', user: 'a', folder: '/a', hostKey: hostKey('A'), credentialsId: '1' };
const policy = (path: string, ...capabilities: string[]) => ({
  policies: { app: `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }` },
});
const approle = (more = {}) => ({ authMethods: { approle: { type: 'approle', ...more } } });
const pgp = (count: number, threshold = 2, recoveryRecords = true) => ({
  custody: Custody.pgp({ recipients: RECIPIENTS.slice(0, count), threshold, recoveryRecords }),
});
const transit = (more = {}) => ({ seal: Seal.transit({ address: 'https://seal.example', keyName: 'a', ...more }) });
const certified = (certificate: Certificate) => ({ names: ['vault.example'], certificate });
const file = (digit: string) => ({
  engine: Engine.file({ name: 'openbao', version: '2.7.2', path: 'bao', sha256: digit.repeat(64) }),
});
const base = (digit: string) => ({ base: { path: 'base.tar', sha256: digit.repeat(64) } });
const signer = (name: string) => `-----BEGIN PUBLIC KEY-----\n${name}`;
const proxy = { url: 'http://proxy.example:3128' };
const followers = { zones: ['far'] };

export const CLUSTER_EDITS: readonly Case[] = [
  ['engine', { engine: Engine.openbao('2.7.1') }, {}, 'ENGINE-ONE-WAY', 'ENGINE-DOWNGRADE'],
  [
    'engine',
    { engine: Engine.vault('1.21.4') },
    {},
    'ENGINE-REPLACED ENGINE-ONE-WAY',
    'ENGINE-REPLACED ENGINE-ONE-WAY',
  ],
  ['engine.source', pgp(3), { ...pgp(3), ...file('a') }, CODE, ''],
  ['engine.sha256', file('a'), file('b'), CODE, CODE],
  ['nodes', {}, { nodes: 5 }, '', 'QUORUM-SHRINK'],
  ['nodes', {}, { followers }, '', OFF],
  ['followers.reads', { followers }, { followers: { ...followers, reads: true } }, BREAK, ''],
  ['seal', {}, { seal: Seal.shamir().after(Seal.transit()) }, `${SEAL} MANUAL-UNSEAL`, SEAL],
  ['seal', { seal: Seal.peers() }, { seal: Seal.static() }, `${SEAL} ${WEAKER}`, SEAL],
  [
    'seal',
    { ...pgp(2), seal: Seal.shamir() },
    { ...pgp(2), seal: Seal.peers() },
    `${SEAL} ${HOLDERS}`,
    `${SEAL} MANUAL-UNSEAL`,
  ],
  ['seal.after', { seal: Seal.shamir() }, { seal: Seal.shamir().after(Seal.static()) }, '', OFF],
  ['seal.address', {}, transit(), SEAL, SEAL],
  ['seal.key_name', transit(), transit({ keyName: 'b' }), SEAL, SEAL],
  ['seal.credentials_id', transit(), transit({ credentialsId: '2' }), '', ''],
  ['seal.key_id', { seal: Seal.static() }, { seal: Seal.static({ keyId: '2' }) }, '', ''],
  ['seal.wrap', { seal: Seal.peers() }, { seal: Seal.peers({ tpm: true }) }, SEAL, 'MANUAL-UNSEAL'],
  ['custody', {}, pgp(3, 2, false), HOLDERS, HOLDERS],
  ['custody.recoveryRecords', pgp(3, 2, false), pgp(3), 'HOLDERS-DECRYPT', OFF],
  ['custody.shares', {}, { custody: Custody.lab({ shares: 7 }) }, '', HOLDERS],
  ['custody.threshold', pgp(3), pgp(3, 3), HOLDERS, HOLDERS],
  ['custody.recipients', pgp(2), pgp(3), HOLDERS, HOLDERS],
  ['snapshots', {}, { snapshots: hourly }, '', OFF],
  ['snapshots.every', { snapshots: hourly }, { snapshots: Snapshots.every('1d') }, OFF, ''],
  ...['hourly', 'daily', 'weekly'].map(
    (name): Case => [
      `snapshots.keep.${name}`,
      { snapshots: hourly },
      { snapshots: hourly.keep({ ...hourly.retention, [name]: 0 }) },
      OFF,
      '',
    ],
  ),
  ['snapshots.copyTo', { snapshots: hourly }, { snapshots: hourly.copyTo(bucket) }, '', OFF],
  ['snapshots.copyTo.sftp', { snapshots: hourly.copyTo(dir) }, { snapshots: hourly.copyTo(bucket) }, MOVED, MOVED],
  ...casesOf(
    (more: object) => ({ snapshots: hourly.copyTo({ ...bucket, ...more }) }),
    [
      ['snapshots.copyTo.bucket', {}, { bucket: 'other' }, MOVED, MOVED],
      ['snapshots.copyTo.prefix', {}, { prefix: 'other' }, MOVED, MOVED],
      ['snapshots.copyTo.region', {}, { region: 'us-east-1' }, MOVED, MOVED],
      ['snapshots.copyTo.endpoint', {}, { endpoint: 'http://s3.example' }, `${MOVED} ENCRYPTION-OFF`, MOVED],
      ['snapshots.copyTo.kmsKeyId', {}, { kmsKeyId: 'alias/a' }, '', 'KEY-POLICY'],
      ['snapshots.copyTo.serverSideEncryption', {}, { serverSideEncryption: false }, 'ENCRYPTION-OFF', ''],
      ['snapshots.copyTo.caCert', {}, { caCert: rootCertificates[0] }, WEAKER, WEAKER],
      ['snapshots.copyTo.credentialsId', {}, { credentialsId: '2' }, '', ''],
      ['snapshots.copyTo.credentialsFile', {}, { credentialsFile: '/a' }, '', ''],
    ],
  ),
  ...casesOf(
    (more: object) => ({ snapshots: hourly.copyTo({ ...dir, ...more }) }),
    [
      ['snapshots.copyTo.sftp.host', {}, { host: 'other.example' }, MOVED, MOVED],
      ['snapshots.copyTo.sftp.port', {}, { port: 23 }, MOVED, MOVED],
      ['snapshots.copyTo.sftp.folder', {}, { folder: '/b' }, MOVED, MOVED],
      ['snapshots.copyTo.sftp.user', {}, { user: 'b' }, '', ''],
      ['snapshots.copyTo.sftp.hostKey', {}, { hostKey: hostKey('B') }, WEAKER, WEAKER],
    ],
  ),
  ['audit', {}, { audit }, '', 'AUDIT-OFF'],
  ['audit', { audit }, { audit: Audit.toServer('tcp://logs.example:514') }, `${MOVED} ENCRYPTION-OFF`, MOVED],
  ['audit.caFile', { audit }, { audit: Audit.toServer(audit.shipTo, { caFile: '/ca' }) }, WEAKER, WEAKER],
  ['audit.whenFull', { audit }, { audit: audit.whenFull('refuse') }, '', 'AUDIT-OFF'],
  ['port', {}, { port: 443 }, BREAK, BREAK],
  ['names', {}, { names: ['vault.example'] }, '', BREAK],
  [
    'certificate',
    { names: ['vault.example'] },
    certified(Certificate.fromCommand(['sign'])),
    `${BREAK} ${CODE}`,
    BREAK,
  ],
  ...casesOf(certified, [
    ['certificate.command', Certificate.fromFiles('a', 'b'), Certificate.fromCommand(['sign']), CODE, ''],
    ['certificate.certificate', Certificate.fromFiles('a', 'b'), Certificate.fromFiles('c', 'b'), '', ''],
    ['certificate.key', Certificate.fromFiles('a', 'b'), Certificate.fromFiles('a', 'c'), '', ''],
    [
      'certificate.roots',
      Certificate.fromFiles('a', 'b'),
      Certificate.fromFiles('a', 'b', { roots: 'c' }),
      BREAK,
      BREAK,
    ],
  ]),
  ['performanceMultiplier', {}, { performanceMultiplier: 5 }, '', ''],
  ['ui', {}, { ui: true }, '', ''],
  ['measure', {}, { measure: false }, '', ''],
  ['standbyReads', {}, { standbyReads: true }, BREAK, ''],
  ['maxEntrySize', {}, { maxEntrySize: 2 ** 22 }, '', BREAK],
  ['proxy', {}, { proxy }, WEAKER, WEAKER],
  ['proxy.url', { proxy }, { proxy: { url: 'http://other.example' } }, WEAKER, WEAKER],
  ['proxy.except', { proxy }, { proxy: { ...proxy, except: ['.example'] } }, WEAKER, WEAKER],
  ['caCertificates', {}, { caCertificates: rootCertificates[0] ?? '' }, WEAKER, BREAK],
  [
    'caCertificates',
    { caCertificates: rootCertificates[0] ?? '' },
    { caCertificates: rootCertificates.slice(0, 2).join('\n') },
    WEAKER,
    BREAK,
  ],
  ['autopilot.lastContactThreshold', {}, { autopilot: { lastContactThreshold: '1m' } }, CHECK, ''],
  ['autopilot.maxTrailingLogs', {}, { autopilot: { maxTrailingLogs: 5000 } }, CHECK, ''],
  ['autopilot.serverStabilizationTime', {}, { autopilot: { serverStabilizationTime: '1s' } }, CHECK, ''],
  ['policies.app', {}, policy('kv/a', 'read'), '', 'ACCESS-LOST'],
  ['policies.app', {}, policy('kv/a', 'deny'), '', 'ACCESS-LOST IAM-DENY-REMOVED'],
  ['policies.app', {}, policy('*', 'sudo'), 'IAM-WILDCARD', 'ACCESS-LOST'],
  ['policies.app', policy('kv/a', 'read'), policy('kv/*', 'read'), 'IAM-BROADENED', 'ACCESS-NARROWED'],
  ['policies.app', policy('kv/a', 'read', 'list'), policy('/kv/a', 'list', 'read'), '', ''],
  ['authMethods.approle', {}, approle(), '', 'ACCESS-LOST'],
  ['authMethods.approle', approle(), approle({ type: 'jwt' }), 'ACCESS-LOST', 'ACCESS-LOST'],
  ['authMethods.approle.description', approle(), approle({ description: 'apps' }), '', ''],
  ['authMethods.approle.defaultLeaseTtl', approle(), approle({ defaultLeaseTtl: '1h' }), '', WEAKER],
  ['authMethods.approle.maxLeaseTtl', approle(), approle({ maxLeaseTtl: '90d' }), WEAKER, ''],
  ['hook', {}, { hook: { command: ['check'] } }, CODE, CHECK],
  ['hook.command', { hook: { command: ['check'] } }, { hook: { command: ['true'] } }, CODE, CODE],
  ['hook.timeout', { hook: { command: ['check'] } }, { hook: { command: ['check'], timeoutSeconds: 9 } }, '', ''],
  ['standbyOf', {}, { standbyOf: 'main' }, '', OFF],
  ['allowUnknownVersionPair', {}, { allowUnknownVersionPair: true }, CHECK, ''],
  ['deletionProtection', {}, { deletionProtection: false }, OFF, ''],
  ...casesOf(
    (image: NonNullable<Props['image']>) => ({ image, platform: Platform.local({ machines: 'nspawn' }) }),
    [
      ['image.plugins', {}, { plugins: [{ type: 'auth', name: 'a', path: 'a', sha256: 'a'.repeat(64) }] }, CODE, ''],
      ['image.debian', {}, { debian: 13 }, '', ''],
      ['image.base', {}, base('a'), CODE, CODE],
      ['image.base.sha256', base('a'), base('b'), CODE, CODE],
      ['image.provision', {}, { provision: [{ name: 'a', script: 'true' }] }, CODE, CODE],
      ['image.signedBy', {}, { signedBy: [signer('a')] }, '', WEAKER],
      ['image.signedBy', { signedBy: [signer('a')] }, { signedBy: [signer('a'), signer('b')] }, WEAKER, ''],
    ],
  ),
  ...casesOf(
    (options: EngineOptionsProps) => ({ engine: Engine.openbao('2.7.2', options) }),
    [
      ['clusterName', {}, { clusterName: 'Company Vault' }, BREAK, BREAK],
      ['logLevel', {}, { logLevel: 'debug' }, '', ''],
      ['logFormat', {}, { logFormat: 'json' }, '', ''],
      ['defaultLeaseTtl', {}, { defaultLeaseTtl: '1h' }, '', WEAKER],
      ['maxLeaseTtl', {}, { maxLeaseTtl: '365d' }, WEAKER, ''],
      ['maxRequestSize', {}, { maxRequestSize: 2 ** 20 }, BREAK, ''],
      ['maxRequestDuration', {}, { maxRequestDuration: '10s' }, BREAK, ''],
      ['tlsMinVersion', {}, { tlsMinVersion: 'tls13' }, BREAK, 'TLS-WEAKER'],
      ['telemetry.statsdAddress', {}, { telemetry: { statsdAddress: 'a:1' } }, '', 'MONITORING-OFF'],
      ['telemetry.statsiteAddress', {}, { telemetry: { statsiteAddress: 'a:1' } }, '', 'MONITORING-OFF'],
      ['telemetry.dogstatsdAddress', {}, { telemetry: { dogstatsdAddress: 'a:1' } }, '', 'MONITORING-OFF'],
      ['telemetry.dogstatsdTags', {}, { telemetry: { dogstatsdTags: ['a:b'] } }, '', ''],
      ['forwardedFor.from', {}, { forwardedFor: { from } }, WEAKER, BREAK],
      ['forwardedFor.hopSkips', { forwardedFor: { from } }, { forwardedFor: { from, hopSkips: 1 } }, WEAKER, BREAK],
      ['proxyProtocol.from', { proxyProtocol: { from } }, { proxyProtocol: { from: ['10.0.0.0/8'] } }, WEAKER, BREAK],
      ['userLockout.all.threshold', {}, { userLockout: { all: { threshold: 50 } } }, WEAKER, ''],
      [
        'userLockout.ldap.threshold',
        { userLockout: { all: { threshold: 2 } } },
        { userLockout: { all: { threshold: 2 }, ldap: { threshold: 4 } } },
        WEAKER,
        '',
      ],
      ['userLockout.all.duration', {}, { userLockout: { all: { duration: '1s' } } }, WEAKER, ''],
      ['userLockout.all.counterReset', {}, { userLockout: { all: { counterReset: '1h' } } }, '', WEAKER],
      ['userLockout.all.disabled', {}, { userLockout: { all: { disabled: true } } }, WEAKER, ''],
      [
        'responseHeaders.default.X-Frame-Options',
        {},
        { responseHeaders: { default: { 'X-Frame-Options': 'deny' } } },
        '',
        WEAKER,
      ],
      ['responseHeaders.307.Location', {}, { responseHeaders: { 307: { Location: 'error:refused' } } }, '', ''],
      ['responseHeaders.302.Location', {}, { responseHeaders: { 302: { Location: '/ui/' } } }, WEAKER, WEAKER],
      ['auditDevices.a', {}, { auditDevices: { a: { address: 'unix:///a' } } }, '', 'AUDIT-OFF'],
      [
        'auditDevices.a.address',
        { auditDevices: { a: { address: 'unix:///a' } } },
        { auditDevices: { a: { address: 'unix:///b' } } },
        'AUDIT-OFF',
        'AUDIT-OFF',
      ],
      ['configuration.raw_storage_endpoint', {}, { configuration: 'raw_storage_endpoint = true' }, WEAKER, ''],
      ['configuration.cache_size', {}, { configuration: { cache_size: 9 } }, '', ''],
      [
        'configuration.listener.tcp.tls_cipher_suites',
        {},
        { configuration: 'listener "tcp" { tls_cipher_suites = "a" }' },
        UNKNOWN,
        UNKNOWN,
      ],
    ],
  ),
];
