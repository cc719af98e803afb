import { type EngineRelease, NEWEST_TESTED } from '../../schema/index.js';
import { TEMPLATE } from './aws/stack.js';
import { CONFIGURATION } from './configuration.js';
import type { PackageManager } from './package-manager.js';
import type { Production } from './platform-stacks.js';
import { engineSource, indented, prodStack } from './prod-stack.js';

/** Properties of a project that its files depend on. */
export interface ProjectStyle {
  /** Ending of imports of the project's own files: ES modules need `.js`, CommonJS does not. */
  readonly suffix: '' | '.js';
  readonly manager: PackageManager;
  /** Whether it has a second stack, for what is inside the lab's cluster. */
  readonly withConfiguration: boolean;
  /** The directory `stacks`, as the project's program imports it. @default './stacks' */
  readonly stacks?: string;
  /** The directory that it synthesizes into. @default 'cdktf.out' */
  readonly output?: string;
}

/** Lines for .gitignore: files that a deploy writes. `.quorate` holds keys. */
export const ignoredLines = ({ output = 'cdktf.out' }: ProjectStyle) => [
  'node_modules/',
  `${output}/`,
  '.quorate/',
  '*.tfstate',
  '*.tfstate.*',
];

/** Lines that an existing CDKTF app needs to create the stacks. */
export const mainLines = ({ suffix, stacks = './stacks' }: ProjectStyle): readonly string[] => [
  `import { LabStack } from '${stacks}/lab${suffix}';`,
  `import { holders, ProdStack } from '${stacks}/prod${suffix}';`,
  "new LabStack(app, 'lab');",
  "if (holders.length > 0) new ProdStack(app, 'prod');",
];

/** The same for a project that only has the production stack. */
export const prodLines = ({
  suffix,
  stacks = './stacks',
}: ProjectStyle): readonly [imported: string, created: string] => [
  `import { ProdStack } from '${stacks}/prod${suffix}';`,
  "new ProdStack(app, 'prod');",
];

/** The same for the configuration stacks. */
export const configurationLines = ({ suffix, stacks = './stacks' }: ProjectStyle) => ({
  imported: `import { ConfigurationStack } from '${stacks}/configuration${suffix}';`,
  lab: "new ConfigurationStack(app, 'lab-config', { environment: 'lab', samples: true });",
  prodImport: "import { administratorsOf } from 'quorate';",
  prod: `new ConfigurationStack(app, 'prod-config', {
  environment: 'prod',
  administrators: administratorsOf('prod'),
});`,
});

function main(style: ProjectStyle): string {
  const configuration = configurationLines(style);
  return `import { App } from 'cdktf';
${configuration.prodImport}
${configuration.imported}
import { LabStack } from './stacks/lab${style.suffix}';
import { holders, ProdStack } from './stacks/prod${style.suffix}';

const app = new App();
new LabStack(app, 'lab');
${style.withConfiguration ? `${configuration.lab}\n` : ''}// They exist once stacks/prod.ts is filled in and stacks/holders has keys.
if (holders.length > 0) {
  new ProdStack(app, 'prod');
${indented(configuration.prod, 2)}
}
app.synth();
`;
}

function prodMain(style: ProjectStyle): string {
  const [imported, created] = prodLines(style);
  const configuration = configurationLines(style);
  return `import { App } from 'cdktf';
${configuration.prodImport}
${configuration.imported}
${imported}

const app = new App();
${created}
// What is inside the cluster: administrators, logins, secrets engines and policies.
${configuration.prod}
app.synth();
`;
}

const LAB_SEALS = { openbao: 'Seal.static()', vault: 'Seal.transit()' };
const OR_VAULT = `// Or Engine.vault('${NEWEST_TESTED.vault}') with Seal.transit().\n      `;

const lab = (release: EngineRelease) => `import { LocalBackend, TerraformOutput, TerraformStack } from 'cdktf';
import type { Construct } from 'constructs';
import { Engine, HaCluster, Platform, Seal } from 'quorate';

/** A laboratory on this computer (Linux): three nodes behind a load balancer. */
export class LabStack extends TerraformStack {
  constructor(scope: Construct, id: string) {
    super(scope, id);
    // Beside the lab's data, so that \`quorate down\` removes both.
    new LocalBackend(this, { path: \`../../../.quorate/\${id}/terraform.tfstate\` });
    const cluster = new HaCluster(this, 'vault', {
      ${release.name === 'vault' ? '' : OR_VAULT}engine: ${engineSource(release)},
      seal: ${LAB_SEALS[release.name]},
      platform: Platform.local(),
      nodes: 3,
      ui: true,
      deletionProtection: false,
    });
    new TerraformOutput(this, 'address', { value: cluster.url });
  }
}
`;

const TSCONFIG = `{
  "compilerOptions": {
    "target": "ES2022",
    "module": "NodeNext",
    "moduleResolution": "NodeNext",
    "types": ["node"],
    "strict": true,
    "skipLibCheck": true,
    "noEmit": true
  },
  "include": ["main.ts", "stacks"]
}
`;

/**
 * The files of a project, by path.
 *
 * @param production its only stack; without one it has a lab, and a stack for AWS that is disabled
 */
export function projectFiles(
  style: ProjectStyle,
  release: EngineRelease = { name: 'openbao', version: NEWEST_TESTED.openbao },
  production?: Production,
): Readonly<Record<string, string>> {
  // cdktf and quorate run `app`. Node loads tsx itself, which is faster than npx.
  const cdktf = { language: 'typescript', app: 'node --import tsx main.ts', sendCrashReports: 'false' };
  const { parts = TEMPLATE, files } = production ?? {};
  return {
    'cdktf.json': `${JSON.stringify(cdktf, null, 2)}\n`,
    'main.ts': production ? prodMain(style) : main(style),
    ...(!production && { 'stacks/lab.ts': lab(release) }),
    'stacks/prod.ts': prodStack(release, parts),
    ...files,
    'stacks/configuration.ts': CONFIGURATION,
    'tsconfig.json': TSCONFIG,
    '.gitignore': `${ignoredLines(style).join('\n')}\n`,
  };
}
