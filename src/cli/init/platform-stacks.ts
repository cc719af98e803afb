import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ownPackage } from './packages.js';
import type { ProdParts } from './prod-stack.js';

/** A production stack, and what its project needs in addition. */
export interface Production {
  readonly parts: ProdParts;
  /** Further files, by path. @default none */
  readonly files?: Readonly<Record<string, string>>;
  /** Further packages, with their versions. @default none */
  readonly packages?: Readonly<Record<string, string>>;
}

/** A stack that the user has to complete. */
interface Template extends Production {
  /** What to do before the first deploy, besides adding the share holders. */
  readonly todo: string;
  /** Its page in `docs/guides`. */
  readonly guide: string;
}

const FILL_IN = 'fill in the values at the top of stacks/prod.ts';
const PREVIEW = '`npx quorate diff prod` shows what a deploy will create.';
const PLUGINS = 'https://github.com/openbao/openbao-plugins/releases';
const OPERATORS = 'The range (CIDR) of that network from which you deploy, such as 10.1.0.0/24.';

/** AWS, which is also the production stack of a project that names no platform. */
export const AWS: Template = {
  parts: {
    summary: [
      'Production on AWS. Fill in the values above, and the networks below. It needs',
      `\`npm install @cdktf/provider-aws\`; ${PREVIEW}`,
    ],
    constants: "const REGION = 'eu-west-1';",
    blanks: {
      bucket: 'An existing bucket for the Terraform state, versioned and encrypted.',
      breakGlassRole: 'The name of the only role that may destroy keys.',
    },
    backend: [
      'S3Backend',
      `// The lock is a file alongside the state (Terraform 1.10).
new S3Backend(this, { bucket: OURS.bucket, key: \`quorate/\${id}.tfstate\`, region: REGION, encrypt: true });
this.addOverride('terraform.backend.s3.use_lockfile', true);`,
    ],
    properties: `platform: Platform.aws({
  region: REGION,
  // Networks from which operators reach the machines.
  operators: ['10.1.0.0/24'],
  breakGlassRole: OURS.breakGlassRole,
  builder: {},
}),
// With this plugin OpenBao reaches AWS KMS, which unseals the nodes. Its versions are listed at
// ${PLUGINS}
image: { debian: 13, plugins: [{ name: 'awskms', version: 'v0.1.1' }] },`,
    nodes: 5,
  },
  packages: { '@cdktf/provider-aws': '^21.0.0' },
  todo: FILL_IN,
  guide: 'aws.md',
};

interface Cloud {
  readonly title: string;
  readonly factory: string;
  readonly region: string;
  /** The property that specifies the account, and its comment. */
  readonly account: readonly [name: string, comment: string];
  /** The form of a network's id. */
  readonly network: string;
  readonly plugin: string;
}

function cloud({ title, factory, region, account: [account, comment], network, plugin }: Cloud): Template {
  return {
    parts: {
      summary: [`Production on ${title}: private machines in three zones, behind an internal load balancer.`, PREVIEW],
      blanks: {
        [account]: comment,
        network: `Your network, with which that of the cluster is peered:\n// ${network}`,
        operators: OPERATORS,
      },
      properties: `platform: ${factory}({
  ${account}: OURS.${account},
  region: '${region}',
  peers: [OURS.network],
  operators: [OURS.operators],
  // Networks from which clients reach the load balancer.
  clients: [OURS.operators],
}),
// With this plugin OpenBao reaches the cloud's key service, which unseals the nodes. Its versions are listed at
// ${PLUGINS}
image: { debian: 13, plugins: [{ name: '${plugin}', version: 'v0.1.0' }] },`,
      nodes: 5,
    },
    todo: FILL_IN,
    guide: 'azure-and-google.md',
  };
}

function machines(): Template {
  const example = (name: string) => readFileSync(join(ownPackage(), 'examples', 'machines', name), 'utf8');
  return {
    parts: {
      summary: ['Production on servers that a Terraform provider creates.', PREVIEW],
      imports: "import { hetzner } from './hetzner.js';",
      properties: `// Servers, networks and the clients' endpoint are in hetzner.ts. For Proxmox, OpenStack, libvirt or vSphere,
// copy another file from node_modules/quorate/examples/machines.
platform: hetzner(this),`,
      peerSeal: true,
      nodes: 3,
    },
    files: { 'stacks/hetzner.ts': example('hetzner.ts'), 'stacks/blocks.ts': example('blocks.ts') },
    todo: 'put your endpoint and networks into stacks/hetzner.ts, or choose another provider in stacks/prod.ts',
    guide: 'any-provider.md',
  };
}

/** The stacks of `init --platform`. */
export const TEMPLATES = {
  aws: () => AWS,
  azure: () =>
    cloud({
      title: 'Azure',
      factory: 'Platform.azure',
      region: 'westeurope',
      account: ['subscription', 'The id of the subscription.'],
      network: '/subscriptions/ID/resourceGroups/GROUP/providers/Microsoft.Network/virtualNetworks/NAME',
      plugin: 'azurekeyvault',
    }),
  google: () =>
    cloud({
      title: 'Google Cloud',
      factory: 'Platform.google',
      region: 'europe-west1',
      account: ['project', 'The id of the project.'],
      network: 'projects/PROJECT/global/networks/NAME',
      plugin: 'gcpckms',
    }),
  machines,
} satisfies Record<string, () => Template>;
