// The sources that the agent may import. Its bundle is part of an image's digest, so a change of any of them replaces
// every user's machines. `npm run deps` checks the imports, and test/integration/agent/boundary.test.ts the bundle.

/** Paths below src: a directory, or some files of one. */
const AGENT_SOURCES = {
  agent: ['agent/'],
  protocol: ['protocol/'],
  'engine client': [
    'engine/client/(node-client|transport|connections|limited|answer|errors|options|path|listing|logical).ts',
    'engine/client/(audit|auth|cert-auth|generate-root|health|init|leader|raft|seal|token|transit).ts',
    'engine/(audit-device|cloud-identity|node-capabilities|responsive-time|stanzas|state|transit-server|upload-snapshot).ts',
    'engine/(hcl|options/stanza).ts',
  ],
  utilities: [
    'lib/(atomic-file|checksum|git-ignore|json|log-file|map-limited|read-at-most|runtime-directory).ts',
    'lib/(file-lock|isolated-runner|pid-file|process-identity|program-output|spawn-detached|terminate).ts',
    'lib/(batched-stream|bindable|cached-token|http|proxy-agent|serialize|trusted-cas|wait-until|web-request).ts',
    'lib/os/',
  ],
  storage: [
    'snapshots/(directory|free-space|order|receive|recovery-record|retention).ts',
    'snapshots/copies/',
    'snapshots/verify/(archive|protobuf|sealed-keys|storage|stored|versioned-secrets).ts',
    'object-storage/(audit-files|bucket|open|s3/bucket|s3/client|s3/lifecycle|s3/portable|s3/protection).ts',
    'object-storage/(azure|google|sftp)/',
    'channel/ssh/(session|target).ts',
  ],
  'cloud clients': [
    'cloud-clients/aws/(aws-error|client-settings|metrics|roles).ts',
    'cloud-clients/google/impersonation.ts',
  ],
};

/** Regular expressions for paths from the project's root. */
module.exports = Object.values(AGENT_SOURCES).flatMap((paths) => paths.map((path) => `^src/${path}`));
