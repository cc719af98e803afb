import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { IAM } from '@aws-sdk/client-iam';
import { STS } from '@aws-sdk/client-sts';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { initCommand } from '../../../../src/cli/init.js';
import { storedCredentials } from '../../../../src/custody/index.js';
import { openEnvironment } from '../../../../src/environment/index.js';
import { withAws } from '../../../support/aws/aws-server.js';
import { type Answer, Trouble } from '../../../support/aws/trouble.js';
import { call } from '../../../support/cli/called.js';
import { converse } from '../../../support/cli/converse.js';
import { linkedProject } from '../../../support/cli/linked-project.js';
import { person } from '../../../support/labs/people.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const [ACCOUNT, OTHER] = ['123456789012', '210987654321'];
const ENV = { QUORATE_ENGINE_NEWS: 'off' };
const URL = 'https://hooks.example/secret-path';
const WORKFLOW = '.github/workflows/quorate.yml';
const FLAGS = ['--region', 'eu-west-1', '--alerts', 'ops@example.com', '--backup-profile', 'other'];

const aws = withAws();
let front: Trouble;
/** The operator's directory, with the holders' keys and the profiles. */
let home: string;
/** The actions that were sent to AWS. */
let sent: string[];
let edited: (action: string, body: string) => string;

beforeEach(async () => {
  [sent, edited] = [[], (_, body) => body];
  front = new Trouble(aws.url, async (question, pass): Promise<Answer> => {
    const action = new URLSearchParams(question.body.toString()).get('Action') ?? question.path;
    sent.push(action);
    const { status, body } = await pass(question);
    return { status, headers: { 'content-type': 'text/xml' }, body: edited(action, body.toString()) };
  });
  home = await temporaryDir();
  const own = { accessKeyId: 'tests', secretAccessKey: 'of-no-use-elsewhere' };
  const role = { RoleArn: `arn:aws:iam::${OTHER}:role/admin`, RoleSessionName: 'tests' };
  const { Credentials } = await new STS({ region: 'eu-west-1', endpoint: aws.url, credentials: own }).assumeRole(role);
  const profile = (name: string, key = '') => `[${name}]\naws_access_key_id=${key}\naws_secret_access_key=secret\n`;
  writeFileSync(path.join(home, 'credentials'), profile('other', Credentials?.AccessKeyId) + profile('same', 'tests'));
  writeFileSync(path.join(home, 'url'), URL);
  mkdirSync(path.join(home, 'keys'));
  for (const name of ['alice', 'bob', 'carol'])
    writeFileSync(path.join(home, 'keys', name), (await person(name)).armored);
  const variables = {
    AWS_ENDPOINT_URL: await front.listen(),
    AWS_SHARED_CREDENTIALS_FILE: path.join(home, 'credentials'),
    AWS_CONFIG_FILE: path.join(home, 'config'),
    AWS_ACCESS_KEY_ID: own.accessKeyId,
    AWS_SECRET_ACCESS_KEY: own.secretAccessKey,
    AWS_PROFILE: undefined,
    AWS_REGION: undefined,
    AWS_DEFAULT_REGION: undefined,
  };
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
});
afterEach(() => front.close());

async function workstation() {
  const project = await linkedProject();
  const common = ['--platform', 'aws', '--no-install', '--holders', path.join(home, 'keys')];
  const attempt = (...args: string[]) => call(initCommand, project.dir, [...common, '--yes', ...args], ENV);
  return {
    ...project,
    attempt,
    async init(...args: string[]) {
      const called = await attempt(...args);
      expect(called.exitCode, called.stderr).toBe(0);
      return called;
    },
    addRemote: () =>
      execa('sh', ['-ec', 'git init -qb main; git remote add origin git@github.com:acme/vault.git'], {
        cwd: project.dir,
      }),
    stack: () => project.read('stacks/prod.ts'),
    async synthesized() {
      const { exitCode, all } = await project.synthesize();
      expect(exitCode, all).toBe(0);
      expect(all).not.toMatch(/warning/i);
      return JSON.parse(project.read('cdktf.out/stacks/prod/cdk.tf.json'));
    },
  };
}

describe('a new stack', () => {
  test('needs no edit, and init only reads from AWS', async () => {
    const { dir, init, stack, read, addRemote, typeErrors, usePluginFile, synthesized } = await workstation();
    await addRemote();
    const { stdout, stderr } = await init(...FLAGS, '--webhook-file', path.join(home, 'url'));
    expect([...new Set(sent)].sort()).toEqual([
      'DescribeAvailabilityZones',
      'DescribeInstanceTypeOfferings',
      'DescribeInstanceTypes',
      'DescribeRegions',
      'GetCallerIdentity',
      'GetOpenIDConnectProvider',
    ]);
    expect(stdout).toMatch(/Next:\n {2}npx quorate deploy prod\n {2}npx quorate login prod --bootstrap NAME\n$/);
    expect(stderr).toContain('@cdktf/provider-aws');
    expect(stack()).not.toMatch(/FILL-IN|operators|zones:|architecture:/);
    // The profile has won over the key in the environment.
    expect(stack()).toMatch(new RegExp(`region: BACKUP_REGION,\\s+account: '${OTHER}',\\s+profile: 'other'`));
    expect(stack()).toContain("service: { webhookId: 'webhook' },");
    expect(await storedCredentials(openEnvironment(dir, 'prod').working, 'webhook')).toBe(URL);
    expect(stack() + stdout + stderr).not.toContain(URL);
    expect(stack()).toContain("ci: { repository: 'github.com/acme/vault', branch: 'main' },");
    expect(await typeErrors()).toBe('');

    usePluginFile();
    const { terraform, provider, resource } = await synthesized();
    expect(terraform.backend.s3).toMatchObject({ bucket: `quorate-state-${ACCOUNT}-eu-central-1` });
    expect(provider.aws).toContainEqual({ region: 'eu-west-1', max_retries: 12, allowed_account_ids: [ACCOUNT] });
    expect(resource.quorate_preflight.preflight.slots).toHaveLength(5);
    const [role] = /(?<=:role\/)[\w-]+/.exec(read(WORKFLOW)) ?? [];
    expect(Object.values(resource.aws_iam_role)).toContainEqual(expect.objectContaining({ name: role ?? 'none' }));
    expect(readdirSync(path.join(dir, 'cdktf.out/stacks'))).toEqual(['prod', 'prod-config']);
  });

  test('says what is lost without each answer, and takes the region from the environment', async () => {
    const { dir, stack } = await workstation();
    const args = ['--platform', 'aws', '--no-install', '--holders', path.join(home, 'keys')];
    const { stderr } = await call(initCommand, dir, args, { ...ENV, AWS_REGION: 'us-east-1' });
    expect(stderr.match(/(?<=^Without )\S+(?=,)/gm)).toEqual([
      '--alerts',
      '--backup-profile',
      '--webhook-file',
      '--heartbeat-file',
    ]);
    expect(stack()).toContain("const REGION = 'us-east-1';\nconst BACKUP_REGION = 'us-east-2';");
    expect(stack()).toContain('backup: { region: BACKUP_REGION },');
    expect(stack()).not.toContain('ci:');
    expect(stderr).toContain('add a git remote');
  });

  test('with --engine vault has no plugin for KMS, and an existing one refuses the option', async () => {
    const { init, attempt, stack, synthesized } = await workstation();
    await init(...FLAGS, '--engine', 'vault');
    expect(stack()).not.toContain('plugins');
    expect((await synthesized()).resource.quorate_cluster.cluster).toMatchObject({
      engine: { name: 'vault' },
      seal: { type: 'awskms' },
    });
    expect((await attempt('--engine', 'openbao')).stderr).toMatch(/^QRT-SET-UP: --engine is only for a new cluster/);
  });

  test('uses the OIDC provider that the account has already', async () => {
    const { init, stack, addRemote } = await workstation();
    await addRemote();
    const iam = new IAM({ region: 'eu-west-1' });
    const { OpenIDConnectProviderArn } = await iam.createOpenIDConnectProvider({
      Url: 'https://token.actions.githubusercontent.com',
      ThumbprintList: ['0'.repeat(40)],
    });
    try {
      await init(...FLAGS);
    } finally {
      await iam.deleteOpenIDConnectProvider({ OpenIDConnectProviderArn });
    }
    expect(stack()).toContain('existingProvider: true');
  });

  test('has the chosen machines, in the first zones that can run them, and keeps text as text', async () => {
    edited = (action, body) => {
      if (action === 'DescribeInstanceTypeOfferings') return body.replaceAll('us-east-1a', 'elsewhere');
      return action === 'DescribeAvailabilityZones'
        ? body.replace(/(us-east-1b.*?)>available</s, '$1>impaired<')
        : body;
    };
    const { init, usePluginFile, synthesized, stack } = await workstation();
    const machines = ['--region', 'us-east-1', '--nodes', '3', '--instance-type', 'm6g.large'];
    await init(...machines, '--alerts', "o'neil@example.com,b@example.com");
    expect(stack()).toContain("alerts: ['o\\'neil@example.com', 'b@example.com'],");
    usePluginFile();
    expect((await synthesized()).resource.quorate_preflight.preflight).toMatchObject({
      zones: ['us-east-1c', 'us-east-1d', 'us-east-1f'],
      slots: ['a', 'b', 'c'],
      instance_type: 'm6g.large',
      architecture: 'arm64',
    });
  });

  test('asks on a terminal, and again after an answer that cannot be used', async () => {
    const { dir, stack } = await workstation();
    const line = `${process.execPath} ${path.resolve('bin/quorate.mjs')} init --platform aws --no-install`;
    const { code, shown } = await converse(line, dir, {}, [
      ['AWS region [none]', 'Ireland'],
      ['AWS region [none]', 'eu-west-1'],
      ['[only me]', path.join(home, 'keys')],
      ['[done]', ''],
      ['are needed? [2]', '3'],
      ['alarms [none]', 'ops'],
      ['alarms [none]', 'ops@example.com'],
      ['backups [eu-central-1]', ''],
      ['backups [none]', 'same'],
      ['backups [none]', 'other'],
      ['problems (not shown)', ''],
      ['monitor (not shown)', URL],
      ['[openbao]', ''],
      ['[Y/n]', ''],
    ]);
    expect(code, shown).toBe(0);
    expect(shown).not.toContain(URL);
    for (const part of ["'eu-central-1'", 'threshold: 3', "['ops@example.com']", OTHER, "{ heartbeatId: 'heartbeat' }"])
      expect(stack()).toContain(part);
  });
});

describe('nothing is written', () => {
  async function refusal(...args: string[]) {
    const { dir, attempt } = await workstation();
    const { exitCode, stderr } = await attempt(...args, '--webhook-file', path.join(home, 'url'));
    expect(exitCode, stderr).toBe(1);
    expect(readdirSync(dir)).toEqual(['node_modules']);
    return stderr;
  }

  test.each([
    ['--region eu-west-1.example.com/', /QRT-SET-UP.*not the name of a region/],
    ['--region eu-west-2', /QRT-SET-UP.*jurisdiction of eu-west-2.*--backup-region/s],
    ['--region us-west-1', /QRT-NO-CAPACITY.*expected 3 zones/],
    ['--backup-region eu-west-1', /QRT-SET-UP.*both be in eu-west-1/],
    ['--backup-region eu-west-9', /QRT-SET-UP.*no region eu-west-9.*eu-west-3/s],
    ['--backup-region us-gov-west-1', /QRT-SET-UP.*between partitions/],
    ['--backup-profile same', /QRT-SET-UP.*own account/],
    ['--backup-profile unknown', /QRT-AWS.*the profile unknown.*~\/.aws\/config/s],
    ['--backup-profile ${file("x")}', /QRT-SET-UP.*not the name of a profile/],
    ['--alerts ops@example', /QRT-SET-UP.*"ops@example" is not an email address/],
    ['--instance-type m6i.huge', /QRT-NO-CAPACITY.*no instance type m6i.huge/],
    ['--instance-type m6i.*', /QRT-NO-CAPACITY.*no instance type/],
    ['--heartbeat-file missing', /QRT-NOTIFY/],
    ['--unseal', /QRT-SET-UP.*operations host/],
  ])('with %s', async (words, expected) => {
    expect(await refusal(...FLAGS, ...words.split(' '))).toMatch(expected);
  });

  test('with a region that the account has not enabled', async () => {
    const body = '<regionName>eu-south-1</regionName><optInStatus>not-opted-in</optInStatus>';
    edited = (_, regions) => regions.replace('</regionInfo>', `<item>${body}</item>$&`);
    expect(await refusal(...FLAGS, '--backup-region', 'eu-south-1')).toMatch(/QRT-SET-UP.*has not enabled eu-south-1/);
  });

  test('without a region', async () => expect(await refusal()).toContain('Add --region'));

  test('without credentials', async () => {
    vi.stubEnv('AWS_ACCESS_KEY_ID', undefined);
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', undefined);
    expect(await refusal(...FLAGS)).toMatch(/QRT-AWS.*your AWS credentials.*AWS_PROFILE/s);
    expect(sent).toEqual([]);
  });

  test('with a key that AWS does not know, or no connection', async () => {
    const body = '<ErrorResponse><Error><Code>InvalidClientTokenId</Code></Error></ErrorResponse>';
    front.mode = { status: 403, headers: {}, body };
    expect(await refusal(...FLAGS)).toMatch(/QRT-AWS.*has enabled eu-west-1.*AWS_PROFILE/s);
    front.mode = 'unreachable';
    expect(await refusal(...FLAGS)).toMatch(/QRT-AWS.*the connection to AWS/s);
  });
});

describe('an existing stack', () => {
  /** As the previous release wrote it. */
  async function released() {
    const project = await workstation();
    await project.init(...FLAGS);
    project.usePluginFile();
    const backend = "new S3Backend(this, { bucket: 'acme', key: 'quorate/prod.tfstate', region: REGION });";
    project.edit((text) =>
      text
        .replace('{ TerraformOutput', '{ S3Backend, TerraformOutput')
        .replace(/new AwsState.*/, backend)
        .replace(
          /Platform\.aws\(.*?\n {6}}\)/s,
          "Platform.aws({\nregion: REGION, operators: ['10.1.0.0/24'], builder: {},\n})",
        ),
    );
    rmSync(path.join(project.dir, WORKFLOW));
    await project.addRemote();
    return project;
  }

  test('gets a workflow, and the lines to add until it has them', async () => {
    const { read, init, stack, edit, synthesized } = await released();
    const before = stack();
    const { stdout } = await init(...FLAGS);
    expect(stack()).toBe(before);
    expect(read(WORKFLOW)).toContain(`arn:aws:iam::${ACCOUNT}:role/`);
    const [, lines = ''] = /of Platform\.aws in stacks\/prod\.ts:\n(.*?)\n\n/s.exec(stdout) ?? [];
    expect(lines.match(/(?<=^ {2})\w+/gm)).toEqual(['account', 'service', 'alerts', 'backup', 'ci']);

    edit((text) => text.replace('builder: {},', `builder: {},\n${lines}`));
    expect((await synthesized()).terraform.backend.s3.bucket).toBe('acme');
    expect((await init(...FLAGS)).stdout).toContain('has these options already');
    // Without --backup-profile, the second account stays.
    const { stdout: more } = await init('--alerts', 'new@example.com', '--nodes', '7');
    expect(more.match(/^ {2}\w+: .*/gm)).toEqual(["  alerts: ['new@example.com'],", '  nodes: 7,']);
  });

  test('keeps a backend outside S3, and then gets no service', async () => {
    const { init, edit } = await released();
    edit((text) => text.replace(/new S3Backend.*/, ''));
    const { stdout, stderr } = await init(...FLAGS);
    expect(stdout.match(/(?<=^ {2})\w+(?=:)/gm)).toEqual(['account', 'alerts', 'backup', 'ci']);
    expect(stderr).toContain('needs the Terraform state in S3');
  });

  test('that init has just written is complete, although its releases are not locked yet', async () => {
    const { init, synthesize } = await workstation();
    await init(...FLAGS);
    expect((await synthesize()).all).toContain('kms-aws@v0.1.1');
    expect((await init(...FLAGS)).stdout).toContain('has these options already');
  });

  test('that is the template of a plain init is replaced, unless the user has edited it', async () => {
    const { dir, init, attempt, stack } = await workstation();
    writeFileSync(path.join(dir, 'package.json'), '{}');
    await call(initCommand, dir, ['--yes', '--no-install']);
    expect(sent).toEqual([]);
    const template = stack();
    writeFileSync(path.join(dir, 'stacks/prod.ts'), `${template}// mine\n`);
    expect((await attempt(...FLAGS)).stderr).toMatch(/QRT-PROJECT.*is an edited template.*delete it/s);
    expect(stack()).toContain('// mine');
    writeFileSync(path.join(dir, 'stacks/prod.ts'), template.replaceAll('\n', '\r\n'));
    expect((await init(...FLAGS)).stdout).not.toContain('Add to');
    expect(stack()).toContain(`const ACCOUNT = '${ACCOUNT}';`);
    expect(sent).toContain('GetCallerIdentity');
  });

  test('moves to no other region, account or platform', async () => {
    const { init, attempt, usePluginFile, edit } = await workstation();
    await init(...FLAGS);
    usePluginFile();
    expect((await attempt('--region', 'eu-west-3')).stderr).toMatch(/QRT-SET-UP.*is in eu-west-1, not in eu-west-3/);
    vi.stubEnv('AWS_PROFILE', 'other');
    expect((await attempt()).stderr).toContain(`is in the account ${ACCOUNT}, and your credentials are for ${OTHER}`);
    edit((text) => text.replace(/const cluster = .*cluster\.url }\);/s, ''));
    expect((await attempt()).stderr).toMatch(/QRT-PROJECT.*not on AWS/);
  });
});
