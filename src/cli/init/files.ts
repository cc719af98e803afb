import { DEFAULT_RETENTION, NEWEST_TESTED } from '../../schema/index.js';
import { CONFIGURATION } from './configuration.js';
import type { PackageManager } from './package-manager.js';
import { reviewWorkflow } from './review-workflow.js';

/** Properties of a project that its files depend on. */
export interface ProjectStyle {
  /** Ending of imports of the project's own files: ES modules need `.js`, CommonJS does not. */
  readonly suffix: '' | '.js';
  readonly manager: PackageManager;
  /** Whether it has a second stack, for what is inside the lab's cluster. */
  readonly withConfiguration: boolean;
}

/** Lines for .gitignore: files that a deploy writes. `.quorate` holds keys. */
export const IGNORED = ['node_modules/', 'cdktf.out/', '.quorate/', '*.tfstate', '*.tfstate.*'];

/** Lines that an existing CDKTF app needs to create the stacks. */
export const mainLines = ({ suffix }: ProjectStyle): readonly string[] => [
  `import { LabStack } from './stacks/lab${suffix}';`,
  `import { holders, ProdStack } from './stacks/prod${suffix}';`,
  "new LabStack(app, 'lab');",
  "if (holders.length > 0) new ProdStack(app, 'prod');",
];

/** The same for the stack `lab-config`. */
export const configurationLines = ({ suffix }: ProjectStyle): readonly [imported: string, created: string] => [
  `import { ConfigurationStack } from './stacks/configuration${suffix}';`,
  "new ConfigurationStack(app, 'lab-config', { environment: 'lab' });",
];

function main(style: ProjectStyle): string {
  const [imported = '', created = ''] = style.withConfiguration
    ? configurationLines(style).map((line) => `${line}\n`)
    : [];
  return `import { App } from 'cdktf';
${imported}import { LabStack } from './stacks/lab${style.suffix}';
import { holders, ProdStack } from './stacks/prod${style.suffix}';

const app = new App();
new LabStack(app, 'lab');
${created}// Exists once stacks/prod.ts is filled in and stacks/holders has keys.
if (holders.length > 0) new ProdStack(app, 'prod');
app.synth();
`;
}

const lab = (version: string) => `import { LocalBackend, TerraformOutput, TerraformStack } from 'cdktf';
import { type Construct } from 'constructs';
import { Engine, HaCluster, Platform, Seal, Custody, Snapshots, shareHolders } from 'quorate';

/** A laboratory on this computer (Linux): three nodes behind a load balancer. */
export class LabStack extends TerraformStack {
  constructor(scope: Construct, id: string) {
    super(scope, id);
    // Beside the lab's data, so that \`quorate down\` removes both.
    new LocalBackend(this, { path: \`../../../.quorate/\${id}/terraform.tfstate\` });
    const cluster = new HaCluster(this, 'vault', {
      // Or Engine.vault('${NEWEST_TESTED.vault}') with Seal.transit().
      engine: Engine.openbao('${version}'),
      seal: Seal.static(),
      platform: Platform.local(),
      nodes: 3,
      deletionProtection: false,
    });
    new TerraformOutput(this, 'address', { value: cluster.url });
  }
}
`;

const prod = (version: string) => `import { S3Backend, TerraformOutput, TerraformStack } from 'cdktf';

const REGION = 'eu-west-1';

/** The bucket of the Terraform state, and the role that may destroy keys. */
const OURS = { bucket: 'FILL-IN', breakGlassRole: 'FILL-IN' };

/**
 * Public PGP keys of the share holders: one file per person, three or more. Without holders main.ts leaves this stack
 * out, so that it cannot fail the deploys of others before it is filled in.
 */
export const holders = Object.values(OURS).some((value) => value.startsWith('FILL-')) ? [] : shareHolders('stacks/holders');

/**
 * Production on AWS. To be filled in: the values above, and the networks below. It needs
 * \`npm install @cdktf/provider-aws\`; \`npx quorate diff prod\` shows what it will make.
 */
export class ProdStack extends TerraformStack {
  constructor(scope: Construct, id: string) {
    super(scope, id);
    // A bucket that is there before, versioned and encrypted; the lock is a file beside the state (Terraform 1.10).
    new S3Backend(this, { bucket: OURS.bucket, key: \`quorate/\${id}.tfstate\`, region: REGION, encrypt: true });
    this.addOverride('terraform.backend.s3.use_lockfile', true);
    const cluster = new HaCluster(this, 'vault', {
      engine: Engine.openbao('${version}'),
      platform: Platform.aws({
        region: REGION,
        // From where operators reach the machines, and the one role that may destroy keys.
        operators: ['10.1.0.0/24'],
        breakGlassRole: OURS.breakGlassRole,
        builder: {},
      }),
      // With this plugin OpenBao reaches AWS KMS, which unseals the nodes. Its versions are listed at
      // https://github.com/openbao/openbao-plugins/releases
      image: { plugins: [{ name: 'awskms', version: 'v0.1.1' }] },
      nodes: 5,
      custody: Custody.pgp({ recipients: holders, threshold: Math.floor(holders.length / 2) + 1 }),
      snapshots: Snapshots.every('1h').keep({ hourly: ${DEFAULT_RETENTION.hourly}, daily: ${DEFAULT_RETENTION.daily}, weekly: ${DEFAULT_RETENTION.weekly} }),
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
 * @param version of OpenBao
 */
export function projectFiles(
  style: ProjectStyle,
  version: string = NEWEST_TESTED.openbao,
): Readonly<Record<string, string>> {
  // cdktf and quorate run `app`. Node loads tsx itself, which is faster than npx.
  const cdktf = { language: 'typescript', app: 'node --import tsx main.ts', sendCrashReports: 'false' };
  return {
    'cdktf.json': `${JSON.stringify(cdktf, null, 2)}\n`,
    'main.ts': main(style),
    'stacks/lab.ts': lab(version),
    'stacks/prod.ts': prod(version),
    ...(style.withConfiguration && { 'stacks/configuration.ts': CONFIGURATION }),
    'tsconfig.json': TSCONFIG,
    '.gitignore': `${IGNORED.join('\n')}\n`,
    '.github/workflows/quorate.yml': reviewWorkflow(style.manager),
  };
}
