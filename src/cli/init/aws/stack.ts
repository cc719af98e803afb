// The production stack on AWS as source text: a whole new one, or the lines that an existing one is missing.
import { partitionOf } from '../../../schema/index.js';
import { indented, type ProdParts } from '../prod-stack.js';
import { propertiesOf, Source, sourceOf } from '../source.js';

/** The options of `Platform.aws` that finish the set-up. */
export interface SetUpProps {
  readonly account: string | Source;
  readonly service?: object | undefined;
  readonly alerts?: readonly (string | Source)[] | undefined;
  readonly backup?: { readonly region: string | Source } | undefined;
  readonly ci?: object | undefined;
}

/** What differs between new stacks. */
interface AwsStack extends SetUpProps {
  readonly region: string;
  readonly backup: { readonly region: string };
  /** @default 5 */
  readonly nodes?: number | undefined;
  /** @default {@link INSTANCE_TYPE} */
  readonly instanceType?: string;
  /** @default 'amd64' */
  readonly architecture?: string;
  /** @default a, b and c */
  readonly zones?: readonly string[];
}

/** New stacks specify it, because it is the one that `init` has checked. */
export const INSTANCE_TYPE = 'm6i.large';

export const PACKAGES = { '@cdktf/provider-aws': '^21.0.0' };

const COMMENTS: Readonly<Record<string, string>> = {
  builder: 'A deploy bakes a missing image on a temporary instance.',
  service: 'Watches the cluster, and replaces a lost machine.',
  alerts: 'Each address has to confirm its subscription.',
  backup: 'Gets a copy of every snapshot and audit log.',
  ci: 'Lets one branch of this repository deploy without a stored key.',
};

/** The stack has a blank only in a partition that does not have Debian's AMIs. */
export function awsParts(stack: AwsStack): ProdParts {
  const { region, account, nodes = 5, instanceType = INSTANCE_TYPE, architecture, zones, backup } = stack;
  const hasDebian = partitionOf(region) === 'aws';
  const isBlank = account instanceof Source;
  const constants = { ...(!isBlank && { ACCOUNT: account }), REGION: region, BACKUP_REGION: backup.region };
  const [named, second] = [isBlank ? account : new Source('ACCOUNT'), new Source('BACKUP_REGION')];
  const options = commented({
    region: new Source('REGION'),
    account: named,
    zones: zones?.join() === ['a', 'b', 'c'].map((letter) => region + letter).join() ? undefined : zones,
    architecture: architecture === 'amd64' ? undefined : architecture,
    instanceType,
    builder: hasDebian ? {} : { baseImageId: new Source('OURS.baseImageId') },
    service: stack.service,
    alerts: stack.alerts,
    backup: { ...backup, region: second },
    ci: stack.ci,
  });
  return {
    summary: ['Production on AWS: private machines in three zones, behind an internal load balancer.'],
    constants: Object.entries(constants)
      .map(([name, value]) => `const ${name} = ${sourceOf(value)};`)
      .join('\n'),
    ...(!hasDebian && { blanks: { baseImageId: `The ID of an AMI of Debian 13 in ${region}.` } }),
    backend: [
      'AwsState',
      `// The first deploy creates a bucket for the Terraform state and the store, outside the cluster's region.
new AwsState(this, { account: ${named.text}, region: ${second.text} });`,
      true,
    ],
    properties: `platform: Platform.aws({
${indented(options, 2)}
}),`,
    kmsPlugin: { name: 'awskms', version: 'v0.1.1' },
    copies: '',
    nodes,
  };
}

/** The stack of a project that specifies no platform. It is written without asking AWS. */
export const TEMPLATE: ProdParts = {
  ...awsParts({
    region: 'eu-west-1',
    account: new Source('OURS.account'),
    service: {},
    alerts: [new Source('OURS.alerts')],
    backup: { region: 'eu-central-1' },
  }),
  summary: [
    'Production on AWS. Fill in the values above, and run `npm install @cdktf/provider-aws`.',
    'Or delete this file: `npx quorate init --platform aws` asks for the values, and checks them.',
  ],
  blanks: { account: 'The ID of the AWS account, 12 digits.', alerts: 'An email address for alarms.' },
};

/**
 * What to set in an existing stack, without the options that it has with these values.
 *
 * @param text of its file
 * @param cluster options of `HaCluster`
 */
export function linesToSet(text: string, platform: SetUpProps, cluster: object): readonly string[] {
  const present = compact(withConstants(codeOf(text)));
  const section = (construct: string, options: object) => {
    const missing = Object.entries(options).filter(([name, value]) => {
      const [property] = propertiesOf({ [name]: value });
      return property !== undefined && !present.includes(compact(property));
    });
    const lines = indented(commented(Object.fromEntries(missing)), 2);
    return missing.length === 0 ? [] : [`\nSet these options of ${construct} in stacks/prod.ts:`, lines];
  };
  return [...section('Platform.aws', platform), ...section('HaCluster', cluster)];
}

/** Whether the text of a stack's file sets an option. */
export const hasOption = (text: string, name: string) => new RegExp(`\\b${name}\\s*:`).test(codeOf(text));

/** Without comments, and without the backend, which has an account too. */
const codeOf = (text: string) => text.replace(/^\s*\/\/.*$|new AwsState\([^)]*\)/gm, '');

/** The same for all ways to format it. */
const compact = (code: string) =>
  code
    .replace(/\s/g, '')
    .replaceAll('"', "'")
    .replace(/,(?=[}\]]|$)/g, '');

function withConstants(code: string): string {
  const values = new Map([...code.matchAll(/^const ([A-Z_]+) = (.+);$/gm)].map(([, name, value]) => [name, value]));
  return code.replace(/\b[A-Z_]+\b/g, (name) => values.get(name) ?? name);
}

function commented(options: object): string {
  const lines = Object.entries(options).flatMap(([name, value]) =>
    propertiesOf({ [name]: value }).map((line) => (name in COMMENTS ? `// ${COMMENTS[name]}\n${line}` : line)),
  );
  return lines.join('\n');
}
