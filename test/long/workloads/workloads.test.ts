// The options, jobs, manifests and agent configuration are those of docs/guides/workloads.md.
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { runInNewContext } from 'node:vm';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { CONFIGURATION } from '../../../src/cli/init/configuration.js';
import { httpText } from '../../../src/lib/http.js';
import { Client } from '../../support/configuration/client.js';
import {
  HAS_KUBERNETES,
  type Kubernetes,
  startKubernetes,
  WITHOUT_KUBERNETES,
} from '../../support/configuration/kubernetes.js';
import {
  HAS_VAULT_PROVIDER,
  offerVaultProvider,
  WITHOUT_VAULT_PROVIDER,
} from '../../support/configuration/provider.js';
import { startTokenIssuer, type TokenIssuer } from '../../support/configuration/token-issuer.js';
import { testEngine } from '../../support/engine/test-engine.js';
import { Lab } from '../../support/labs/lab.js';
import { leaks, textsBelow } from '../../support/labs/secrets.js';
import { blocksOf } from '../../support/manual/pages.js';
import { soakOnly } from '../../support/soak.js';
import { until } from '../../support/until.js';

const GUIDE = 'guides/workloads';
const OPTIONS = runInNewContext(`({ ${blocksOf(GUIDE, 'ts').at(-1)} })`);
/** The guide's clients are those of an application. These roles have their own names and audience. */
const withRoles = (text = '') =>
  text
    .replaceAll('CLUSTER-ID', 'vault-prod')
    .replaceAll('shop/config', 'app/config')
    .replace(/role(: |=)shop/, 'role$1deploy')
    .replace('role = "shop"', 'role = "app"');
const [githubJob = '', gitlabJob = '', podSpec = '', reviewerManifest = ''] = blocksOf(GUIDE, 'yaml').map(withRoles);

/** The claims of GitHub's "OpenID Connect reference". */
const GITHUB = {
  aud: parse(githubJob).steps[0].with.jwtGithubAudience,
  ...{ sub: 'repo:acme/shop:environment:prod', environment: 'prod', ref: 'refs/heads/main', ref_type: 'branch' },
  ...{ repository: 'acme/shop', repository_id: '74', repository_owner: 'acme', repository_owner_id: '65' },
  ...{ actor: 'ada', actor_id: '12', run_id: '901', run_attempt: '1', event_name: 'push', head_ref: '' },
};
/** The claims of GitLab's "OpenID Connect (OIDC) Authentication Using ID Tokens". */
const GITLAB = {
  aud: parse(gitlabJob).id_tokens.ID_TOKEN.aud,
  sub: 'project_path:acme/shop:ref_type:branch:ref:main',
  ...{ project_path: 'acme/shop', project_id: '20', namespace_path: 'acme', namespace_id: '72' },
  ...{ ref: 'main', ref_type: 'branch', ref_path: 'refs/heads/main', ref_protected: 'true' },
  ...{ user_login: 'ada', user_id: '1', pipeline_id: '574', pipeline_source: 'push', job_id: '302', runner_id: 1 },
};

const main = (environment: string) => `import { App } from 'cdktf';
import { KubernetesLogin } from 'quorate';
import { ConfigurationStack } from './configuration.js';
import { LabStack } from './lab.js';
const app = new App();
new LabStack(app, '${environment}');
const { reviewed, ...props } = JSON.parse(process.env.LOGINS ?? '{}');
const stack = new ConfigurationStack(app, 'inside', { environment: '${environment}', samples: true, ...props });
if (reviewed) new KubernetesLogin(stack, 'reviewed', reviewed);
new ConfigurationStack(app, 'other', { environment: 'other', samples: true, ...props });
app.synth();
`;

describe
  .runIf(HAS_VAULT_PROVIDER && HAS_KUBERNETES)
  .each([
    { from: 'vault@1.21.4', to: 'vault@2.0.1', seal: 'transit' },
    ...soakOnly({ from: 'openbao@2.6.2', to: 'openbao@2.7.2', seal: 'static' }),
  ])(`workloads on $from${WITHOUT_VAULT_PROVIDER}${WITHOUT_KUBERNETES}`, ({ from, to, seal }) => {
  let lab: Lab;
  let vault: string;
  let nobody: Client;
  let admin: Client;
  let github: TokenIssuer;
  let gitlab: TokenIssuer;
  let kubernetes: Kubernetes;
  let logins: Record<string, object>;

  beforeAll(async () => {
    lab = Lab.create({ label: 'workloads', main, variables: { QUORATE_LAB_ENGINE: from, QUORATE_LAB_SEAL: seal } });
    writeFileSync(path.join(lab.dir, 'stacks/configuration.ts'), CONFIGURATION);
    offerVaultProvider(lab.dir);
    vault = await testEngine();
    [github, gitlab, kubernetes] = await Promise.all([startTokenIssuer(), startTokenIssuer(), startKubernetes()]);
    const { kubectl } = kubernetes;
    await kubectl(
      'create clusterrolebinding keys --clusterrole=system:service-account-issuer-discovery --group=system:unauthenticated',
    );
    await kubectl('create namespace shop');
    for (const account of ['app -n shop', 'other -n shop', 'app -n default']) await kubectl(`create sa ${account}`);
    await kubectl('create -f -', reviewerManifest);
    const uid = await kubectl('get sa app -n shop -o jsonpath={.metadata.uid}');
    const at = ({ url, ca }: { url: string; ca: string }) => ({ issuer: url, ca });
    const release = { ...OPTIONS.github.roles.deploy, ref: 'refs/tags/v*', environment: 'prod,eu' };
    // The agent has to renew its token and to log in again during the upgrade.
    const app = { ...OPTIONS.kubernetes.roles.app, uid, ttl: '10s', maxTtl: '20s' };
    logins = {
      github: { ...OPTIONS.github, ...at(github), roles: { ...OPTIONS.github.roles, release } },
      gitlab: { ...OPTIONS.gitlab, ...at(gitlab) },
      kubernetes: { ...OPTIONS.kubernetes, ...at(kubernetes), roles: { app } },
    };
    await lab.deploy();
    const { stdout: address } = await exec(['printenv', 'VAULT_ADDR']);
    nobody = new Client(address, readFileSync(path.join(lab.store, 'ca.pem'), 'utf8'));
    admin = new Client(address, nobody.ca, (await lab.quorate(['login', lab.environment])).stdout);
  });
  afterAll(() => Promise.all([github?.stop(), gitlab?.stop(), kubernetes?.stop(), lab.remove()]));

  const options = (more = {}) => ({
    variables: { XDG_DATA_DIRS: lab.dir, LOGINS: JSON.stringify({ ...logins, ...more }) },
  });
  const exec = (command: string[], more = {}) =>
    lab.quorate(['exec', lab.environment, '--', ...command], options(more));
  const deploy = async (more = {}) =>
    (await exec('node bin/quorate.mjs deploy inside --auto-approve'.split(' '), more)).text;
  const login = (mount: string, role: string, jwt: string) => nobody.call(`auth/${mount}/login`, { role, jwt });

  /** The variables of a workload, which has Vault's CLI and no token. */
  const workload = () => ({
    PATH: `${path.dirname(vault)}:${process.env['PATH']}`,
    VAULT_ADDR: nobody.address,
    VAULT_CACERT: path.join(lab.store, 'ca.pem'),
  });

  async function readsOnlyItsSecret(mount: string, role: string, jwt: string): Promise<void> {
    const answer = await login(mount, role, jwt);
    expect(answer.auth.policies).toEqual(['app-secrets', 'default']);
    expect((await nobody.as(answer).call('secret/data/app/config')).data).toHaveProperty('data.greeting');
    await expect(nobody.as(answer).call('secret/data/setup/reviewed')).rejects.toThrow(/^403/);
  }

  /** Creates the guide's pod, and requests its token as a kubelet would. */
  async function podToken(name: string): Promise<string> {
    const spec = parse(podSpec);
    const { audience } = spec.volumes[0].projected.sources[0].serviceAccountToken;
    await kubernetes.kubectl(
      'create -n shop -f -',
      JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec }),
    );
    return kubernetes.kubectl(
      `create token app -n shop --audience=${audience} --bound-object-kind=Pod --bound-object-name=${name}`,
    );
  }

  test('doctor finds a wrong issuer from every node, and a first deploy that failed on it can be repeated', async () => {
    const wrong = { github: { ...logins['github'], issuer: `${github.url}/wrong` } };
    const doctor = await lab.quorate(['doctor', lab.environment, '--issuer', gitlab.url], options(wrong));
    expect
      .soft(doctor.stdout.match(/^\w+ +issuer .*/gm), doctor.text)
      .toEqual(
        [/^fail .*wrong from a-\w+, b-\w+, c-\w+: .*HTTP 404/, /^ok /, /^ok /, /^fail .*self.signed/].map((line) =>
          expect.stringMatching(line),
        ),
      );
    expect(await deploy(wrong)).toContain('error checking oidc discovery URL');
    expect(await deploy()).toMatch(/inside: \d+ created, 0 changed/);
    await admin.call('secret/data/app/config', { data: { greeting: 'hello' } });
  });

  test("certificates point to the CA and CRL at the cluster's endpoint, and the engine maintains itself", async () => {
    const { certificate = '' } = (await admin.call('pki/issue/app', { common_name: 'app.example.internal' })).data;
    for (const url of ['ca', 'crl'].map((name) => `${nobody.address}/v1/pki/${name}`)) {
      expect(new X509Certificate(certificate).raw.includes(url)).toBe(true);
      expect((await httpText({ url, ca: nobody.ca })).status).toBe(200);
    }
    expect((await admin.call('pki/config/crl')).data).toMatchObject({ auto_rebuild: true, disable: false });
    expect((await admin.call('pki/config/auto-tidy')).data).toMatchObject({
      enabled: true,
      tidy_cert_store: true,
      tidy_revoked_certs: true,
      safety_buffer: 72 * 3600,
    });
  });

  test('a GitHub job logs in, also after its repository was renamed', async () => {
    const { path: mount, role } = parse(githubJob).steps[0].with;
    await readsOnlyItsSecret(mount, role, github.token(GITHUB));
    await readsOnlyItsSecret(
      mount,
      role,
      github.token({ ...GITHUB, repository: 'acme/store', sub: 'repo:acme@65/store@74:environment:prod' }),
    );
    await readsOnlyItsSecret(
      mount,
      'release',
      github.token({ ...GITHUB, ref: 'refs/tags/v1', environment: 'prod,eu' }),
    );
  });

  test("the guide's GitLab job reads its secret", async () => {
    const script = [...parse(gitlabJob).script, 'echo "$GREETING"'].join('\n');
    const variables = { ...workload(), ID_TOKEN: gitlab.token(GITLAB) };
    expect((await lab.run('sh', ['-ec', script], { variables })).text).toBe('hello');
  });

  test.each([
    ['github', 'deploy', { repository_id: '745' }, 'repository_id'],
    ['github', 'deploy', { aud: 'https://github.com/acme' }, 'audience'],
    ['github', 'deploy', { aud: undefined }, 'audience'],
    ['github', 'deploy', { ref: 'refs/pull/1/merge' }, 'ref'],
    ['github', 'release', { ref: 'refs/tags/v1' }, 'environment'],
    ['gitlab', 'deploy', { project_id: '21' }, 'project_id'],
    ['gitlab', 'deploy', { aud: 'vault-staging' }, 'audience'],
    ['gitlab', 'deploy', { ref_type: 'tag', ref_path: 'refs/tags/main' }, 'ref_path'],
    ['gitlab', 'deploy', { ref_protected: 'false' }, 'ref_protected'],
  ])('%s rejects the role %s for %j', async (mount, role, claims, reason) => {
    const jwt = mount === 'github' ? github.token({ ...GITHUB, ...claims }) : gitlab.token({ ...GITLAB, ...claims });
    await expect(login(mount, role, jwt)).rejects.toThrow(new RegExp(`^400.*${reason}`));
  });

  test("the reviewer's token survives an edit of the login, and stays out of Terraform", async () => {
    const token = await kubernetes.kubectl(
      '-n kube-system get secret vault-reviewer -o go-template={{.data.token|base64decode}}',
    );
    await admin.call('secret/data/setup/reviewed', { data: { token } });
    logins['reviewed'] = { ...OPTIONS.kubernetes, issuer: undefined, host: kubernetes.url, ca: kubernetes.ca };
    expect(await deploy({ reviewed: { ...logins['reviewed'], ca: github.ca } })).toContain('3 created, 0 changed');
    expect(await deploy()).toContain('0 created, 1 changed');
    await readsOnlyItsSecret('reviewed', 'app', await podToken('first'));
    const files = await textsBelow(lab.dir);
    expect(leaks([{ name: 'the host', text: kubernetes.url }], files)).not.toEqual([]);
    expect(leaks([{ name: 'the token', text: token }], files)).toEqual([]);
  });

  test.each(['kubernetes', 'reviewed'])('auth/%s admits the pod, and no other account or audience', async (mount) => {
    await readsOnlyItsSecret(mount, 'app', await podToken(mount));
    for (const other of [
      'app -n shop',
      'other -n shop --audience=vault-prod',
      'app -n default --audience=vault-prod',
    ]) {
      const jwt = await kubernetes.kubectl(`create token ${other}`);
      await expect(login(mount, 'app', jwt)).rejects.toThrow(/^40[03]/);
    }
  });

  test('only the API server knows that a pod was deleted', async () => {
    const jwt = await podToken('deleted');
    await kubernetes.kubectl('delete pod deleted -n shop');
    await expect(login('reviewed', 'app', jwt)).rejects.toThrow(/^403/);
    await readsOnlyItsSecret('kubernetes', 'app', jwt);
  });

  test(`a vault agent renders every version of a secret throughout an upgrade to ${to}`, async () => {
    const file = (name: string) => path.join(lab.home, name);
    writeFileSync(file('token'), await podToken('agent'));
    const configuration = withRoles(blocksOf(GUIDE, 'hcl')[0]).replace(
      /\/var\/run\/secrets\/vault|\/run\/app/g,
      lab.home,
    );
    writeFileSync(file('agent.hcl'), `${configuration}\ntemplate_config { static_secret_render_interval = "1s" }`);
    const log: string[] = [];
    const agent = lab.start('timeout', ['900', 'vault', 'agent', `-config=${file('agent.hcl')}`], {
      variables: workload(),
      onLine: (line) => log.push(line),
    });
    onTestFinished(async () => {
      process.kill(agent.pid);
      await agent.ended;
    });
    await until('the first rendering', async () => existsSync(file('greeting')) || { not: log });

    const versions = ['hello'];
    async function rendersNextVersion(): Promise<void> {
      const greeting = `version ${versions.length}`;
      versions.push(greeting);
      await until('a write', () =>
        admin.call('secret/data/app/config', { data: { greeting } }).catch((not) => ({ not })),
      );
      await until(`rendering ${greeting}`, async () => {
        const rendered = readFileSync(file('greeting'), 'utf8');
        expect(versions.slice(-2)).toContain(rendered);
        return rendered === greeting || { not: log.slice(-10) };
      });
    }
    let isUpgrading = true;
    const upgrade = lab.tryDeploy({ variables: { QUORATE_LAB_ENGINE: to } }).finally(() => {
      isUpgrading = false;
    });
    while (isUpgrading) await rendersNextVersion();
    expect(await upgrade).toMatchObject({ exitCode: 0 });
    await rendersNextVersion();
    expect(versions.length).toBeGreaterThan(3);
    expect((await lab.status()).nodes.map(({ version }) => version)).toEqual(Array(3).fill(to.split('@')[1]));
  });

  test('the upgrade has changed no login', async () => {
    expect(await deploy()).toContain('inside: nothing to do');
    await readsOnlyItsSecret('github', 'deploy', github.token(GITHUB));
    await readsOnlyItsSecret('gitlab', 'deploy', gitlab.token(GITLAB));
    await readsOnlyItsSecret('reviewed', 'app', await podToken('upgraded'));
  });

  test('a role with a uid rejects a new service account of the same name', async () => {
    for (const verb of ['delete', 'create']) await kubernetes.kubectl(`${verb} sa app -n shop`);
    await expect(login('kubernetes', 'app', await podToken('successor'))).rejects.toThrow(/^400.*uid/);
  });
});
