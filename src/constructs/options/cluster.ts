// The options of `HaCluster`, and of the factories whose results it takes. Loading this file wraps those factories.
import { Audit } from '../audit.js';
import { Certificate } from '../certificate.js';
import { Custody } from '../custody.js';
import { Engine } from '../engine.js';
import type { EngineOptionsProps, UserLockoutProps } from '../engine-options.js';
import { Entry } from '../entry.js';
import type { HaClusterProps } from '../ha-cluster-props.js';
import { Platform } from '../platform.js';
import { Seal } from '../seal.js';
import { Snapshots } from '../snapshots.js';
import type { FactoriesOf, NamesOf } from './names.js';
import { PLATFORM_OPTIONS } from './platforms.js';
import { trackOptions } from './unknown.js';

export const CLUSTER_OPTIONS: NamesOf<HaClusterProps> = {
  engine: true,
  platform: true,
  image: {
    plugins: { type: true, name: true, version: true, path: true, sha256: true, command: true },
    base: { path: true, sha256: true },
    provision: { name: true, script: true },
    signedBy: true,
    debian: true,
  },
  nodes: true,
  followers: { zones: true, count: true, reads: true },
  seal: true,
  custody: true,
  deletionProtection: true,
  names: true,
  certificate: true,
  port: true,
  performanceMultiplier: true,
  ui: true,
  standbyReads: true,
  maxEntrySize: true,
  snapshots: true,
  audit: true,
  proxy: { url: true, except: true },
  caCertificates: true,
  autopilot: { lastContactThreshold: true, maxTrailingLogs: true, serverStabilizationTime: true },
  policies: { '*': true },
  authMethods: { '*': { type: true, description: true, defaultLeaseTtl: true, maxLeaseTtl: true } },
  hook: { command: true, timeoutSeconds: true },
  replication: true,
  standbyOf: true,
  allowUnknownVersionPair: true,
  measure: true,
};

const LOCKOUT: NamesOf<UserLockoutProps> = { threshold: true, duration: true, counterReset: true, disabled: true };
const ENGINE: NamesOf<EngineOptionsProps> = {
  clusterName: true,
  logLevel: true,
  logFormat: true,
  defaultLeaseTtl: true,
  maxLeaseTtl: true,
  maxRequestSize: true,
  maxRequestDuration: true,
  tlsMinVersion: true,
  telemetry: { statsdAddress: true, statsiteAddress: true, dogstatsdAddress: true, dogstatsdTags: true },
  forwardedFor: { from: true, hopSkips: true },
  proxyProtocol: { from: true },
  userLockout: { all: LOCKOUT, approle: LOCKOUT, ldap: LOCKOUT, userpass: LOCKOUT },
  responseHeaders: { '*': { '*': true } },
  auditDevices: { '*': { address: true } },
  configuration: { '*': true },
};

trackOptions('Platform', Platform, PLATFORM_OPTIONS);

trackOptions('Audit', Audit, {
  toFolder: [true],
  toServer: [true, { caFile: true }],
  toBucket: [{ bucket: true, region: true, prefix: true, endpoint: true }],
} satisfies FactoriesOf<typeof Audit>);
trackOptions('Audit', Audit.prototype, { whenFull: [true] } satisfies FactoriesOf<Audit>);

trackOptions('Certificate', Certificate, {
  fromCommand: [true, { roots: true }],
  fromFiles: [true, true, { roots: true }],
  onServers: [true, true, { roots: true }],
  atProxy: [true, { roots: true, remote: true }],
} satisfies FactoriesOf<typeof Certificate>);

trackOptions('Custody', Custody, {
  pgp: [{ recipients: true, threshold: true, recoveryRecords: true }],
  lab: [{ shares: true, threshold: true }],
} satisfies FactoriesOf<typeof Custody>);

trackOptions('Engine', Engine, {
  vault: [true, ENGINE],
  openbao: [true, ENGINE],
  parse: [true, ENGINE],
  file: [{ name: true, version: true, path: true, sha256: true }, ENGINE],
} satisfies FactoriesOf<typeof Engine>);

trackOptions('Entry', Entry, { at: [true], virtualIp: [true, { routerId: true }] } satisfies FactoriesOf<typeof Entry>);

trackOptions('Seal', Seal, {
  transit: [{ address: true, keyName: true, mountPath: true, namespace: true, caCert: true, credentialsId: true }],
  shamir: [],
  static: [{ keyId: true }],
  peers: [{ tpm: true, hsm: { lib: true, tokenLabel: true, keyId: true, credentialsId: true } }],
  awsKms: [{ keyId: true, region: true, endpoint: true, credentialsFile: true, credentialsId: true }],
  azureKeyVault: [
    {
      tenantId: true,
      vaultName: true,
      keyName: true,
      clientId: true,
      credentialsId: true,
      environment: true,
      resource: true,
    },
  ],
  gcpCkms: [{ project: true, region: true, keyRing: true, cryptoKey: true, credentialsId: true }],
  pkcs11: [{ lib: true, tokenLabel: true, keyLabel: true, rsaOaepHash: true, credentialsId: true }],
} satisfies FactoriesOf<typeof Seal>);
trackOptions('Seal', Seal.prototype, { after: [true] } satisfies FactoriesOf<Seal>);

trackOptions('Snapshots', Snapshots, { every: [true] } satisfies FactoriesOf<typeof Snapshots>);
trackOptions('Snapshots', Snapshots.prototype, {
  keep: [{ hourly: true, daily: true, weekly: true }],
  copyTo: [
    {
      bucket: true,
      region: true,
      prefix: true,
      endpoint: true,
      caCert: true,
      kmsKeyId: true,
      serverSideEncryption: true,
      credentialsId: true,
      credentialsFile: true,
      host: true,
      port: true,
      user: true,
      folder: true,
      hostKey: true,
    },
  ],
} satisfies FactoriesOf<Snapshots>);
