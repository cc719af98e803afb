// A CDKTF app in one package of a monorepo, with variables, a library of its own, and another output directory.
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { reviewWorkflow } from '../../../../src/cli/init/review-workflow.js';
import type { Review } from '../../../../src/review/index.js';
import { Lab } from '../../../support/labs/lab.js';
import { gitIn, lockPackages } from '../../../support/review/pull-requests.js';

const APP = `import { App, LocalBackend, TerraformOutput, TerraformStack, TerraformVariable } from 'cdktf';
import { Engine, HaCluster, Platform, Seal, storeStateWith } from 'quorate';
import nodes from 'settings';
const app = new App();
const [prod, plain] = ['prod', 'plain'].map((id) => new TerraformStack(app, id));
new LocalBackend(prod, { path: '../../../.quorate/prod/terraform.tfstate' });
new HaCluster(prod, 'vault', { engine: Engine.openbao('2.7.2'), platform: Platform.local(), seal: Seal.static(), nodes });
storeStateWith(plain, 'prod');
for (const name of ['a', 'b', 'c', 'd'])
  new TerraformOutput(plain, 'of_' + name, { value: new TerraformVariable(plain, name, { default: 'default' }).stringValue });
app.synth();`;

const WORKSPACES = ['infra', 'settings'];

const lab = Lab.installed('prod');
const repository = join(mkdtempSync(join(tmpdir(), 'monorepo-')), 'repository');
const cwd = join(repository, 'packages/infra');
const installed = join(lab.dir, 'node_modules/quorate');
const variables = { npm_config_offline: 'true' };

function write(files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text);
  }
}
const quorate = (line: string) => lab.quorate(line.split(' '), { cwd, variables });
async function install(): Promise<void> {
  const { exitCode, text } = await lab.run('npm', ['ci', '--ignore-scripts'], { cwd: repository, variables });
  expect(exitCode, text).toBe(0);
}
async function review(line: string): Promise<Review> {
  const { stdout, text } = await quorate(`review --against HEAD --format json ${line}`);
  expect(stdout, text).not.toBe('');
  return JSON.parse(stdout);
}

beforeAll(async () => {
  write({
    '../../package.json': '{ "workspaces": ["packages/*"] }',
    '../../.gitignore': 'node_modules\ndist\n.quorate\n*.auto.tfvars\n',
    '../settings/package.json': '{ "name": "settings" }',
    '../settings/index.js': 'module.exports = 3;',
    'package.json': '{ "name": "infra" }',
    'cdktf.json': '{ "app": "node --import tsx src/app.ts", "output": "dist/tf" }',
    'src/app.ts': APP,
    'terraform.tfvars': ['a', 'b', 'c', 'd'].map((name) => `${name} = "tfvars"\n`).join(''),
    'own.auto.tfvars': 'b = "auto"\n',
    'named.tfvars': 'c = "named"\nd = "named"\n',
  });
  lockPackages(repository, installed, WORKSPACES);
  await install();
  for (const line of ['init', 'remote add origin git@gitlab.example:infra.git', 'add --all', 'commit --message Add'])
    gitIn(repository, ...line.split(' '));
}, 120_000);
afterEach(() => gitIn(repository, 'stash', '--include-untracked'));
afterAll(() => {
  for (const dir of [lab.dir, repository]) rmSync(dirname(dir), { recursive: true });
});

const VARIABLES = '--var-file named.tfvars --var d=option';
const STATE = '.quorate/prod/plain.tfstate';

test('a deploy reads variable files and options, and keeps the state out of the build directory', async () => {
  const { exitCode, text } = await quorate(`deploy plain --auto-approve ${VARIABLES}`);
  expect(exitCode, text).toBe(0);
  const { outputs } = JSON.parse(readFileSync(join(cwd, STATE), 'utf8'));
  expect(Object.values(outputs)).toMatchObject(['tfvars', 'auto', 'named', 'option'].map((value) => ({ value })));
  const { terraform } = JSON.parse(readFileSync(join(cwd, 'dist/tf/stacks/prod/cdk.tf.json'), 'utf8'));
  expect(terraform.backend.local.path).toBe('../../../../.quorate/prod/terraform.tfstate');
});

test('a state in the build directory is used with a warning, and can be moved as that says', async () => {
  rmSync(join(cwd, 'dist'), { recursive: true });
  mkdirSync(dirname(join(cwd, 'dist', STATE)), { recursive: true });
  renameSync(join(cwd, STATE), join(cwd, 'dist', STATE));
  const advice = `move dist/${STATE} to ${STATE}`;
  expect(await quorate(`diff plain ${VARIABLES}`)).toMatchObject({
    exitCode: 0,
    text: expect.stringContaining(advice),
  });
  renameSync(join(cwd, 'dist', STATE), join(cwd, STATE));
  expect(await quorate(`diff plain ${VARIABLES}`)).toMatchObject({
    exitCode: 0,
    text: expect.not.stringContaining(advice),
  });
});

test('each revision has its own variable files, and an ignored one holds for both', async () => {
  write({ 'named.tfvars': 'c = "edited"\nd = "edited"\n' });
  const { outputs } = await review(`--stack plain ${VARIABLES}`);
  expect(outputs).toMatchObject([{ name: 'of_c', attributes: [{ before: '"named"', after: '"edited"' }] }]);
  expect(gitIn(repository, 'status', '--short')).toBe('M packages/infra/named.tfvars');
});

test('a branch that is behind is reviewed for its own change, and a commit is compared as it is', async () => {
  const git = (line: string) => gitIn(repository, ...line.split(' '));
  git('switch --quiet --create ahead');
  write({
    'terraform.tfvars': ['a = "colleague"\n', ...['b', 'c', 'd'].map((name) => `${name} = "tfvars"\n`)].join(''),
  });
  git('commit --all --message Edit');
  git('switch --quiet -');
  write({ 'named.tfvars': 'c = "edited"\nd = "named"\n' });
  const against = async (revision: string) => {
    const { stdout, stderr } = await quorate(`review --against ${revision} --format json --stack plain ${VARIABLES}`);
    return { changed: (JSON.parse(stdout) as Review).outputs.map(({ name }) => name), stderr };
  };
  expect(await against('ahead')).toEqual({ changed: ['of_c'], stderr: expect.stringContaining('is behind ahead') });
  expect(await against(git('rev-parse ahead'))).toEqual({
    changed: ['of_a', 'of_c'],
    stderr: expect.stringContaining('is not an ancestor'),
  });
});

test('an approval covers the variables and files that its review has read, except for secrets', async () => {
  const variable = { policy: {}, size: { default: 1 }, password: { sensitive: true } };
  const input = [
    '${var.policy}',
    '${file("${path.module}/../../../../policy.json")}',
    '${var.size}',
    '${var.password}',
  ];
  const resource = { terraform_data: Object.fromEntries(input.map((input, n) => [`r${n}`, { input }])) };
  const stack = `const added = new TerraformStack(app, 'added');
Object.entries(${JSON.stringify({ variable, resource })}).forEach(([kind, blocks]) => added.addOverride(kind, blocks));`;
  const [reviewed, other] = ['{"allow":"read"}', '{"allow":"all"}'];
  write({ 'src/app.ts': APP.replace('app.synth', (end) => `${stack}\n${end}`), 'policy.json': reviewed });
  write({ 'review.json': JSON.stringify(await review(`--stack added --var policy=${reviewed}`)) });
  const deploy = (inVariable: string, inFile: string) => {
    write({ 'policy.json': inFile });
    return quorate(
      `deploy added --approved review.json --var size=1 --var password=hunter2 --var policy=${inVariable}`,
    );
  };
  const refused = { exitCode: 4, text: expect.stringContaining('has changed since its review') };
  expect(await deploy(other, reviewed)).toMatchObject(refused);
  expect(await deploy(reviewed, other)).toMatchObject(refused);
  expect(await deploy(reviewed, reviewed)).toMatchObject({ exitCode: 0, text: expect.stringContaining('4 created') });
});

test("GitLab's job sees an edit in another package, with the fingerprint that a workstation gets", async () => {
  write({ '../settings/index.js': 'module.exports = 5;' });
  const { script } = parse(reviewWorkflow(cwd).text)['quorate-review'];
  const job = { ...variables, CI_MERGE_REQUEST_DIFF_BASE_SHA: gitIn(repository, 'rev-parse', 'HEAD') };
  const { exitCode, text } = await lab.run('bash', ['-ec', script], { cwd: repository, variables: job });
  expect(exitCode, text).toBe(0);
  expect(text).toContain('nodes: 3 → 5');
  expect(text).toContain((await review('--stack prod')).fingerprint);
  expect(existsSync(join(cwd, 'gl-code-quality-report.json'))).toBe(true);
});

test("in a branch pipeline, GitLab's job reviews the branch's own change, and does not pass without approval", async () => {
  const git = (line: string) => gitIn(repository, ...line.split(' '));
  git('switch --quiet --create trunk');
  write({ '../settings/index.js': 'module.exports = 5;' });
  git('commit --all --message Grow');
  git('switch --quiet -');
  write({ 'src/app.ts': APP.replace('nodes });', 'nodes, deletionProtection: false });') });
  const { script } = parse(reviewWorkflow(cwd).text)['quorate-review'];
  const job = {
    ...variables,
    CI_DEFAULT_BRANCH: 'trunk',
    GIT_CONFIG_COUNT: '1',
    GIT_CONFIG_KEY_0: `url.${repository}.insteadOf`,
    GIT_CONFIG_VALUE_0: git('remote get-url origin'),
  };
  const { exitCode, text } = await lab.run('bash', ['-ec', script], { cwd: repository, variables: job });
  expect(exitCode, text).toBe(3);
  expect(text).toContain('QRV-PROTECTION-OFF');
  expect(text).not.toContain('5 → 3');
  expect(text).toMatch(/Assumes that the merge base with origin\/trunk .*this branch is behind/);
});

test.each([
  [
    'review --stack prod --against origin/main',
    /QRT-REVIEW-BASE: this clone has no revision origin\/main\n.*git fetch/,
  ],
  ['review --against HEAD', /--against needs --stack/],
  ['review --stack prod --against HEAD --var-file none', /there is no variable file none/],
])('%s fails with its fix', async (line, message) => {
  expect(await quorate(line)).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(message) });
});

test('a --var without a name is refused, and not quoted', async () => {
  expect(await quorate('diff plain --var hunter2')).toMatchObject({
    exitCode: 64,
    text: 'error: --var expects NAME=VALUE',
  });
});

test('another Quorate in the lock file is compared with the one that the base has locked', async () => {
  const newer = join(lab.dir, 'node_modules/newer');
  cpSync(installed, newer, { recursive: true });
  const manifest = join(newer, 'dist/assets/assets.json');
  writeFileSync(manifest, readFileSync(manifest, 'utf8').replace(/(agent\.cjs": ")\w{8}/, '$100000000'));
  lockPackages(repository, newer, WORKSPACES);
  await install();
  expect((await review('--stack prod')).headline).toMatch(/^a new image with the same engine · 3 machines replaced/);
});
