// esbuild plugin: puts libraries that the agent loads only when it needs them into files of their own.
import { isOurs } from './pure-sources.mjs';

/** The libraries of each part. The clients of AWS are one part, because they share most of their code. */
const PARTS = {
  storage: [
    '@aws-sdk/client-s3',
    '@aws-sdk/credential-provider-ini',
    '@aws-sdk/lib-storage',
    '@aws-sdk/client-cloudwatch',
    '@aws-sdk/client-sts',
  ],
  sftp: ['ssh2'],
  metrics: ['prom-client'],
};

/** Libraries that are used by their default export, which `export *` leaves out. */
const BY_DEFAULT = ['ssh2'];

/** The source of every part, by its name. */
export const partSources = Object.entries(PARTS).map(([name, libraries]) => [
  name,
  libraries
    .map((library) => `export ${BY_DEFAULT.includes(library) ? '{ default }' : '*'} from '${library}';`)
    .join('\n'),
]);

/** Even a library that never runs costs the memory of its source: 5 MB in an idle agent. */
export const agentParts = {
  name: 'agent-parts',
  setup(build) {
    for (const [name, libraries] of Object.entries(PARTS)) {
      build.onResolve({ filter: /^[^.]/ }, ({ path, importer }) =>
        libraries.includes(path) && isOurs(importer) ? { path: `./${name}.cjs`, external: true } : undefined,
      );
    }
  },
};
