import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Deploy } from './deploy-workflow.js';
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

/** The production stack that the user asked for. */
export interface Target extends Production {
  /** Whether the operator needs a PGP key. @default false */
  readonly generatesKey?: boolean;
  /** Puts the secrets that the stack names into the store. @default it names none */
  readonly storeSecrets?: () => Promise<void>;
  /** @default the workflow only reviews */
  readonly deploy?: Deploy | undefined;
  /** The end of the output. */
  readonly next: string;
}

/** What a project with a production stack is missing. */
export interface Additions extends Pick<Target, 'deploy'> {
  /** The end of the output. */
  readonly lines: readonly string[];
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
const OPERATORS = 'The range (CIDR) of that network from which you deploy, such as 10.1.0.0/24.';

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
}),`,
      kmsPlugin: { name: plugin, version: 'v0.1.0' },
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

/** The stacks of `init --platform` that the user has to complete. */
export const TEMPLATES = {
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
