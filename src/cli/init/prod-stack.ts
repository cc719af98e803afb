import { DEFAULT_RETENTION, type EngineRelease } from '../../schema/index.js';

/** Directory of the share holders' public keys, relative to the project. */
export const HOLDERS = 'stacks/holders';

/** What differs between the production stacks of the platforms. Texts are TypeScript, without outer indentation. */
export interface ProdParts {
  /** Docstring of the class, by line. */
  readonly summary: readonly string[];
  /** Import statements in addition to those of all stacks. @default none */
  readonly imports?: string;
  /** Constants before the class. @default none */
  readonly constants?: string;
  /** Values that the user has to fill in, by their name in `OURS`, with a comment for each. @default none */
  readonly blanks?: Readonly<Record<string, string>>;
  /** Class and statements of the backend, and whether Quorate exports the class. @default a state file in the environment's directory */
  readonly backend?: readonly [name: string, statements: string, isOurs?: boolean];
  /** That of an existing cluster. @default the release for new stacks */
  readonly engine?: string | undefined;
  /** Properties of the cluster: its platform, and whatever depends on that. */
  readonly properties: string;
  /** OpenBao's plugin for the cloud's key service. @default the platform has none */
  readonly kmsPlugin?: { readonly name: string; readonly version: string };
  /** Whether the nodes unseal each other. @default false: the platform has a key service */
  readonly peerSeal?: boolean;
  /** What follows the schedule of snapshots. @default a comment that points to the manual */
  readonly copies?: string | undefined;
  readonly nodes: number;
  /** Shares that are needed. @default a majority of the holders */
  readonly threshold?: number | undefined;
}

const STATE_FILE = 'new LocalBackend(this, { path: `../../../.quorate/${id}/terraform.tfstate` });';

/** For a stack with an operations host. */
export const MOVING_BACKEND = [
  'LocalBackend',
  `// The first deploy moves the state to the operations host, and records that in cdktf.json.\n${STATE_FILE}`,
] as const;

const LOCAL_BACKEND = [
  'LocalBackend',
  `// The state is stored alongside the environment's keys, outside git: back that directory up.
// To operate the cluster as a team, see node_modules/quorate/docs/guides/team.md.
${STATE_FILE}`,
] as const;

const UI = `// The web UI, at /ui/ of the clients' address. \`npx quorate connect prod\` reaches it through SSH.
ui: true,
`;

const NO_COPIES = `// To copy them elsewhere, see node_modules/quorate/docs/guides/restore.md#copy-snapshots-off-the-machines.
`;

const PEER_SEAL = `// Nodes unseal each other. After all were off at once, run \`npx quorate unseal prod\`.
seal: Seal.peers(),
`;

/** The property `image` of a cluster that a cloud's key service unseals. Vault needs no plugin for that. */
function imageOf(release: EngineRelease, { kmsPlugin }: ProdParts): string {
  if (!kmsPlugin) return '';
  if (release.name === 'vault') return 'image: { debian: 13 },\n';
  return `// With this plugin OpenBao reaches the cloud's key service, which unseals the nodes. Its versions are listed at
// https://github.com/openbao/openbao-plugins/releases
image: { debian: 13, plugins: [{ name: '${kmsPlugin.name}', version: '${kmsPlugin.version}' }] },
`;
}

export function engineSource({ name, version }: EngineRelease): string {
  return `Engine.${name}('${version}')`;
}

/** Text of `stacks/prod.ts`. */
export function prodStack(release: EngineRelease, parts: ProdParts): string {
  const { summary, imports, constants, blanks, peerSeal } = parts;
  const [backend, statements, isOurs = false] = parts.backend ?? LOCAL_BACKEND;
  const { hourly, daily, weekly } = DEFAULT_RETENTION;
  const cluster = `// To upgrade, run \`npx quorate upgrade prod\` and deploy.
engine: ${parts.engine ?? engineSource(release)},
${parts.properties}
${imageOf(release, parts)}nodes: ${parts.nodes},
${peerSeal ? PEER_SEAL : ''}// Each holder gets one key share; \`threshold\` of them generate a root token or open a backup.
custody: Custody.pgp({ recipients: holders, threshold: ${parts.threshold ?? 'Math.floor(holders.length / 2) + 1'} }),
${parts.copies === undefined ? NO_COPIES : ''}snapshots: Snapshots.every('1h').keep({ hourly: ${hourly}, daily: ${daily}, weekly: ${weekly} })${parts.copies ?? ''},
${/^ui:/m.test(parts.properties) ? '' : UI}// To destroy the cluster, first deploy once with false.
deletionProtection: true,`;
  const body = `${blanks ? `if (unfilled.length > 0) throw new Error(\`Fill in \${unfilled.join(', ')} in stacks/prod.ts\`);\n` : ''}if (holders.length === 0) throw new Error('Put the public PGP key of each share holder into ${HOLDERS}');
${statements}
const cluster = new HaCluster(this, 'vault', {
${indented(cluster, 2)}
});
new TerraformOutput(this, 'address', { value: cluster.url });`;
  const used = (name: string) => (new RegExp(`^\\w+: ${name}\\.`, 'm').test(cluster) ? `${name}, ` : '');
  return `import { ${isOurs ? '' : `${backend}, `}TerraformOutput, TerraformStack } from 'cdktf';
import type { Construct } from 'constructs';
import { ${isOurs ? `${backend}, ` : ''}${used('Certificate')}Custody, Engine, HaCluster, ${used('Platform')}${used('Seal')}Snapshots, shareHolders } from 'quorate';
${imports ? `${imports}\n` : ''}
${constants ? `${constants}\n\n` : ''}${blanks ? blanksOf(blanks) : ''}/**
 * Public PGP keys of the share holders, one file per person. To change them after the first deploy, see
 * node_modules/quorate/docs/guides/share-holders.md.
 */
export const holders = ${blanks ? 'unfilled.length > 0 ? [] : ' : ''}shareHolders('${HOLDERS}');

/**
${summary.map((line) => ` * ${line}`).join('\n')}
 */
export class ProdStack extends TerraformStack {
  constructor(scope: Construct, id: string) {
    super(scope, id);
${indented(body, 4)}
  }
}
`;
}

function blanksOf(blanks: Readonly<Record<string, string>>): string {
  const lines = Object.entries(blanks).map(([name, comment]) => `// ${comment}\n${name}: 'FILL-IN',`);
  return `const OURS = {
${indented(lines.join('\n'), 2)}
};
const unfilled = Object.entries(OURS).flatMap(([name, value]) => (value.startsWith('FILL-') ? [name] : []));

`;
}

/** Indents every line that is not empty. */
export function indented(text: string, spaces: number): string {
  return text.replace(/^(?=.)/gm, ' '.repeat(spaces));
}
