// `init --platform aws`: a stack that needs no edit, or what an existing one is missing.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { environmentOf, openEnvironment } from '../../../environment/index.js';
import { type CommandIO, decodeText } from '../../../lib/index.js';
import { siteChecks } from '../../../platforms/index.js';
import { forgeOf, QuorateError } from '../../../schema/index.js';
import { configurationOf, SynthesisFailure } from '../../../terraform/synthesis.js';
import type { Deploy } from '../deploy-workflow.js';
import { askForHolders, knownHolders } from '../holders.js';
import type { Additions, Target } from '../platform-stacks.js';
import { refusal } from '../questions.js';
import { ciOf } from '../repository-identity.js';
import { Secrets } from '../secrets.js';
import { type AwsOptions, askForAlerts, askForBackup, askForHome, askForServiceUrls } from './answers.js';
import { awsParts, hasOption, INSTANCE_TYPE, linesToSet, PACKAGES } from './stack.js';

const NEVER_DEPLOYED = 'If stacks/prod.ts was never deployed, delete it and run the command again.';
const NO_SERVICE =
  'The service is left out, because it needs the Terraform state in S3. Migrate the state, and run this command again.';

/** @throws QuorateError the errors of the questions and of the holders */
export async function newStack(io: CommandIO, options: AwsOptions, run: string): Promise<Target> {
  const known = knownHolders(io, options.yes, options.holders);
  const home = await askForHome(io, options);
  const { region, account } = home;
  const { instanceType = INSTANCE_TYPE } = options;
  const machines = await (await siteChecks()).machines(home, instanceType);
  const { onlyOperator, files, threshold } = known ?? (await askForHolders(io));
  const alerts = await askForAlerts(io, options);
  const backup = await askForBackup(io, options, home);
  const secrets = new Secrets(() => openEnvironment(io.cwd, 'prod').working);
  const service = await secrets.idsOf(await askForServiceUrls(io, options));
  const deploy = await deployFromCi(io, home);
  const cluster = { region, account, instanceType, ...machines, nodes: nodesOf(options) };
  const parts = awsParts({ ...cluster, service, alerts, backup, ci: deploy?.ci });
  const steps = [
    ...Object.keys(parts.blanks ?? {}).map((name) => `fill in ${name} in stacks/prod.ts`),
    `${run} quorate deploy prod`,
    `${run} quorate login prod --bootstrap NAME`,
  ];
  return {
    parts: { ...parts, threshold },
    files,
    packages: PACKAGES,
    generatesKey: onlyOperator,
    storeSecrets: secrets.store,
    deploy,
    next: ['\nNext:', ...steps.map((step) => `  ${step}`)].join('\n'),
  };
}

/**
 * Checks the answers, and stores their secrets. The stack keeps its backend, its zones, and every option that the
 * command does not mention.
 *
 * @throws QuorateError `QRT-PROJECT` for a stack on another platform, and the errors of the questions
 */
export async function additionsTo(io: CommandIO, options: AwsOptions, run: string): Promise<Additions> {
  const text = decodeText(readFileSync(join(io.cwd, 'stacks', 'prod.ts')));
  const { home, mayHaveService } = await readStack(io, options, text);
  const wants = (option: string, ...flags: unknown[]) =>
    flags.some((flag) => flag !== undefined) || !hasOption(text, option);
  const { instanceType, backupRegion, backupProfile, webhookFile, heartbeatFile } = options;
  const machines = instanceType === undefined ? undefined : await (await siteChecks()).machines(home, instanceType);
  const isArm = machines?.architecture === 'arm64';
  const architecture = isArm || hasOption(text, 'architecture') ? machines?.architecture : undefined;
  const alerts = wants('alerts', options.alerts) ? await askForAlerts(io, options) : undefined;
  const backup = wants('backup', backupRegion, backupProfile) ? await askForBackup(io, options, home) : undefined;
  if (!mayHaveService) io.note(NO_SERVICE);
  const wantsService = mayHaveService && wants('service', webhookFile, heartbeatFile);
  const urls = wantsService ? await askForServiceUrls(io, options) : undefined;
  const secrets = new Secrets(() => environmentOf(io.cwd, 'prod').working);
  const service = urls && (await secrets.idsOf(urls));
  const deploy = await deployFromCi(io, home);
  if (options.holders)
    io.note('--holders does not change an existing stack: see node_modules/quorate/docs/guides/share-holders.md.');
  await secrets.store();
  const ci = wants('ci') ? deploy?.ci : undefined;
  const platform = { account: home.account, architecture, instanceType, service, alerts, backup, ci };
  const lines = linesToSet(text, platform, { nodes: nodesOf(options) });
  if (lines.length === 0) return { lines: ['\nstacks/prod.ts has these options already.'], deploy };
  return { lines: [...lines, `\nNext:\n  ${run} quorate deploy prod`], deploy };
}

/** A cluster cannot move, so the options and the credentials have to agree with the stack. */
async function readStack(io: CommandIO, options: AwsOptions, text: string) {
  if (text.includes("'FILL-IN'"))
    throw new QuorateError(
      'QRT-PROJECT',
      'stacks/prod.ts is an edited template, and init overwrites no file',
      NEVER_DEPLOYED,
    );
  const configuration = await configurationIfLocked(io);
  const declared = configuration === undefined ? undefined : (await siteChecks()).declaredIn(configuration);
  if (configuration === undefined ? !text.includes('Platform.aws(') : declared === undefined)
    throw new QuorateError('QRT-PROJECT', 'stacks/prod.ts exists, and its cluster is not on AWS', NEVER_DEPLOYED);
  const { region = declared?.region } = options;
  const elsewhere = 'For a new cluster, or for a restore from kits, run the command in an empty directory.';
  if (declared && region !== declared.region)
    throw refusal(`the stack prod is in ${declared.region}, not in ${region}`, `Leave out --region. ${elsewhere}`);
  const home = await askForHome(io, { yes: options.yes, region });
  if (declared?.accounts?.includes(home.account) !== false)
    return { home, mayHaveService: declared?.isStateInS3 ?? true };
  const message = `the stack prod is in the account ${declared.accounts}, and your credentials are for ${home.account}`;
  throw refusal(message, `Log in to its account. ${elsewhere}`);
}

/** Undefined until the first deploy has locked the stack's releases, which `init` leaves to it. */
async function configurationIfLocked(io: CommandIO): Promise<unknown> {
  try {
    return await configurationOf(io.cwd, 'prod', io);
  } catch (error) {
    if (error instanceof SynthesisFailure && error.releases.some(({ unlocked }) => unlocked.length > 0))
      return undefined;
    if (!(error instanceof QuorateError)) throw error;
    throw new QuorateError(error.code, error.message, `${error.fix} ${NEVER_DEPLOYED}`, { cause: error });
  }
}

/** What the role for CI and the workflow need; undefined without a repository. */
async function deployFromCi({ cwd, note }: CommandIO, { account, region }: Omit<Deploy, 'ci'>) {
  const ci = await ciOf(cwd);
  if (ci === undefined) {
    note('To deploy from CI, add a git remote on GitHub or GitLab, and run this command again.');
    return undefined;
  }
  const exists = await (await siteChecks()).hasOtherProvider({ account, region }, forgeOf(ci).issuer, 'prod');
  return { ci: exists ? { ...ci, existingProvider: true } : ci, account, region };
}

const nodesOf = ({ nodes }: AwsOptions) => (nodes === undefined ? undefined : Number(nodes));
