// One statement gives an application its secrets, on a real engine with the real provider.
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { IAM } from '@aws-sdk/client-iam';
import { STS } from '@aws-sdk/client-sts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CONFIGURATION } from '../../../src/cli/init/configuration.js';
import { fixturePlugin } from '../../support/agent/seal-plugins.js';
import { startAws } from '../../support/aws/aws-server.js';
import { type Answer, Client } from '../../support/configuration/client.js';
import { HAS_VAULT_PROVIDER, offerVaultProvider } from '../../support/configuration/provider.js';
import { startTokenIssuer, type TokenIssuer } from '../../support/configuration/token-issuer.js';
import { testEngine } from '../../support/engine/test-engine.js';
import { Lab } from '../../support/labs/lab.js';
import { linesOf } from '../../support/manual/pages.js';

const ROLES = 'arn:aws:iam::123456789012:role/services';

const main = (engine: string, plugins: object[], sts: string, issuer: object) => (environment: string) =>
  `
import { App, LocalBackend, TerraformStack } from 'cdktf';
import { Application, Custody, Engine, HaCluster, Login, Platform, Seal } from 'quorate';
import { ConfigurationStack } from './configuration.js';
const app = new App();
const stack = new TerraformStack(app, '${environment}');
new LocalBackend(stack, { path: '../../../.quorate/${environment}/terraform.tfstate' });
new HaCluster(stack, 'vault', {
  ...{ engine: Engine.parse('${engine}'), platform: Platform.local(), nodes: 1, custody: Custody.lab(), seal: Seal.shamir() },
  image: { plugins: ${JSON.stringify(plugins)} },
});
const config = new ConfigurationStack(app, 'inside', { environment: '${environment}' });
const issuer = ${JSON.stringify(issuer)};
new Application(config, 'shop', {
  reads: ['shop/*'],
  logins: [
    Login.awsRole('${ROLES}/shop'),
    Login.github({ repositoryId: 74, ref: ['refs/heads/main', 'refs/tags/v*'], workflow: 'deploy.yml', ...issuer }),
    Login.gitlab({ projectId: 20, protectedOnly: true, ...issuer }),
    Login.kubernetes({ namespace: 'shop', serviceAccount: 'app', ...issuer }),
    Login.appRole(),
  ],
});
if (process.env.SECOND) new Application(config, 'reports', { writes: ['reports/*'], logins: [Login.awsRole('${ROLES}/reports')] });
config.addOverride('resource.vault_aws_auth_backend_client.aws.sts_endpoint', '${sts}');
app.synth();`;

describe.runIf(HAS_VAULT_PROVIDER).each(['vault@1.21.4', 'openbao@2.7.2'])('an application on %s', (engine) => {
  let lab: Lab;
  let aws: Awaited<ReturnType<typeof startAws>>;
  let issuer: TokenIssuer;
  let nobody: Client;
  let admin: Client;
  let clusterId: string;

  const exec = (line: string, variables = {}) =>
    lab.quorate(['exec', lab.environment, '--', ...line.split(' ')], {
      variables: { XDG_DATA_DIRS: lab.dir, ...variables },
    });
  const deploy = (variables = {}) => exec('node bin/quorate.mjs deploy inside --auto-approve', variables);

  beforeAll(async () => {
    [aws, issuer] = await Promise.all([startAws(), startTokenIssuer()]);
    const plugin = engine.startsWith('vault') ? undefined : await fixturePlugin('aws-auth');
    const plugins = plugin ? [{ type: 'auth', name: 'aws', path: plugin.file, sha256: plugin.sha256 }] : [];
    lab = Lab.create({
      label: 'application',
      main: main(engine, plugins, aws.url, { issuer: issuer.url, ca: issuer.ca }),
    });
    writeFileSync(path.join(lab.dir, 'stacks/configuration.ts'), CONFIGURATION);
    offerVaultProvider(lab.dir);
    await lab.deploy();
    clusterId = (await lab.status()).cluster_id ?? '';
    nobody = new Client(
      (await exec('printenv VAULT_ADDR')).stdout,
      readFileSync(path.join(lab.store, 'ca.pem'), 'utf8'),
    );
    admin = new Client(nobody.address, nobody.ca, (await lab.quorate(['login', lab.environment])).stdout);
    const deployed = await deploy();
    expect(deployed.exitCode, deployed.text).toBe(0);
    for (const name of ['shop/db', 'other/db']) await admin.call(`secret/data/${name}`, { data: { name } });
  }, 1_200_000);
  afterAll(() => Promise.all([issuer?.stop(), aws?.stop(), lab?.remove()]));

  async function expectOnlyItsSecrets(answer: Answer): Promise<void> {
    const shop = nobody.as(answer);
    expect((await shop.call('secret/data/shop/db')).data).toHaveProperty('data.name', 'shop/db');
    await expect(shop.call('secret/data/other/db')).rejects.toThrow(/^403/);
    await expect(shop.call('secret/data/shop/db', { data: { name: 'changed' } })).rejects.toThrow(/^403/);
  }

  /** Logs in as the guide does, in a session of a new IAM role. */
  async function logInAs(RoleName: string, header: string) {
    const client = {
      endpoint: aws.url,
      region: 'us-east-1',
      credentials: { accessKeyId: 'tests', secretAccessKey: 'none' },
    };
    const iam = new IAM(client);
    if (!(await iam.listRoles()).Roles?.some((one) => one.RoleName === RoleName))
      await iam.createRole({ RoleName, Path: '/services/', AssumeRolePolicyDocument: '{}' });
    const { Credentials } = await new STS(client).assumeRole({
      RoleArn: `${ROLES}/${RoleName}`,
      RoleSessionName: 'task',
    });
    const variables = {
      ...{
        VAULT_ADDR: nobody.address,
        VAULT_CACERT: path.join(lab.store, 'ca.pem'),
        AWS_EC2_METADATA_DISABLED: 'true',
      },
      AWS_ACCESS_KEY_ID: Credentials?.AccessKeyId ?? '',
      AWS_SECRET_ACCESS_KEY: Credentials?.SecretAccessKey ?? '',
      AWS_SESSION_TOKEN: Credentials?.SessionToken ?? '',
    };
    const [typed = ''] = linesOf('guides/workloads');
    const [, command = '', ...args] = typed
      .replace('eu-west-1', client.region)
      .replace('CLUSTER-ID', header)
      .split(' ');
    return await lab.run(await testEngine(), [command, '-no-store', '-format=json', ...args], { variables });
  }

  test('logs in with its IAM role, and neither another role nor a request for another cluster does', async () => {
    const { stdout, exitCode, text } = await logInAs('shop', clusterId);
    expect(exitCode, text).toBe(0);
    await expectOnlyItsSecrets(JSON.parse(stdout));
    expect((await logInAs('shop-admin', clusterId)).text).toContain('does not belong to the role');
    expect((await logInAs('shop', 'another-cluster')).text).toContain('X-Vault-AWS-IAM-Server-ID');
    expect((await admin.call('auth/aws/config/client')).data).toMatchObject({ access_key: '' });
  });

  const GITHUB = {
    ...{ repository: 'acme/shop', repository_id: '74', ref: 'refs/heads/main', run_id: '1' },
    workflow_ref: 'acme/shop/.github/workflows/deploy.yml@refs/heads/main',
  };
  const CLAIMS = {
    github: GITHUB,
    gitlab: { project_id: '20', project_path: 'acme/shop', ref: 'main', ref_protected: 'true', job_id: '1' },
    kubernetes: {
      sub: 'system:serviceaccount:shop:app',
      'kubernetes.io': { namespace: 'shop', serviceaccount: { name: 'app' }, pod: { name: 'one' } },
    },
  };
  const logIn = (mount: keyof typeof CLAIMS, claims: object) =>
    nobody.call(`auth/${mount}/login`, {
      role: 'shop',
      jwt: issuer.token({ aud: clusterId, ...CLAIMS[mount], ...claims }),
    });

  test.each([
    ['github', {}],
    ['github', { ref: 'refs/tags/v1' }],
    ['gitlab', {}],
    ['kubernetes', {}],
  ] as const)(
    'logs in at auth/%s with %j',
    async (mount, claims) => await expectOnlyItsSecrets(await logIn(mount, claims)),
  );

  test.each([
    ['github', { ref: 'refs/heads/other' }, 'ref'],
    ['github', { workflow_ref: 'acme/shop/.github/workflows/test.yml@refs/heads/main' }, 'workflow_ref'],
    ['github', { aud: 'another-cluster' }, 'audience'],
    ['gitlab', { ref_protected: 'false' }, 'ref_protected'],
    ['kubernetes', { sub: 'system:serviceaccount:shop:other' }, 'sub'],
  ] as const)('is refused at auth/%s with %j', async (mount, claims, reason) => {
    await expect(logIn(mount, claims)).rejects.toThrow(new RegExp(`^400.*${reason}`));
  });

  test('logs in once with a secret ID', async () => {
    const { role_id } = (await admin.call('auth/approle/role/shop/role-id')).data;
    const { secret_id } = (await admin.call('auth/approle/role/shop/secret-id', {})).data;
    await expectOnlyItsSecrets(await nobody.call('auth/approle/login', { role_id, secret_id }));
    await expect(nobody.call('auth/approle/login', { role_id, secret_id })).rejects.toThrow(/^400/);
  });

  test('changes nothing in a second deploy, and a second one is reviewed in one sentence and at most ten lines', async () => {
    expect((await deploy()).text).toContain('inside: nothing to do');
    const { stdout } = await exec('node bin/quorate.mjs diff inside', { SECOND: 'yes' });
    expect(stdout).toContain('reports may now write reports/*, from role arn:aws:iam::123456789012:role/reports');
    expect(stdout.split('\n').filter(Boolean).length, stdout).toBeLessThanOrEqual(10);
  });
});
