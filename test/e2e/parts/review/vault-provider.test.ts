// The generated configuration stack, under the real provider `vault` and a real engine.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { findLostObjects } from '../../../../src/cli/configuration/lost-objects.js';
import { checkDirectApply } from '../../../../src/cli/deploy/direct-apply.js';
import { CONFIGURATION } from '../../../../src/cli/init/configuration.js';
import { openEnvironment } from '../../../../src/environment/index.js';
import { refusalOf, render } from '../../../../src/review/index.js';
import { isKnownType, meaningOf } from '../../../../src/review/verdict/vault/table.js';
import { planIn } from '../../../../src/terraform/stack-plan.js';
import { initialize } from '../../../support/cli/recoverable.js';
import type { Json } from '../../../support/clouds/front.js';
import { HAS_VAULT_PROVIDER, offerVaultProvider } from '../../../support/configuration/provider.js';
import { testEngine } from '../../../support/engine/test-engine.js';
import { Lab, type Outcome } from '../../../support/labs/lab.js';
import { OfflinePair, reviewIn, verdictOf } from '../../../support/review/offline-pair.js';

const ADDRESS = '127.64.251.1:8200';
const FOREIGN = 'path "team/*" { capabilities = ["read"] }';
/** What the sample allows, written differently. */
const SAME = '# for the application\npath "database/creds/app" {\n  capabilities = ["read"]\n}\n';
/** Makes it a stack of an earlier release, which has the samples by default. */
const UNASKED = ".addOverride('locals.quorate_samples', false)";
const mainWith = (options = 'samples: true', appended = '') => `import { App } from 'cdktf';
import { ConfigurationStack } from './configuration';
const app = new App();
new ConfigurationStack(app, 'prod-config', { environment: 'prod', administrators: ['alice', 'bob'], ${options} })${appended};
app.synth();`;

describe.runIf(HAS_VAULT_PROVIDER)('the configuration stack', () => {
  let lab: Lab;
  let dir: string;
  let base: string;
  /** The deploys that lead to the first one that succeeds, each with the policy `people` after it. */
  const deploys: (Outcome & { people: string })[] = [];
  const stop = new AbortController();
  const variables = {
    VAULT_ADDR: `http://${ADDRESS}`,
    VAULT_TOKEN: 'root',
    TF_VAR_quorate_environment: 'prod',
    TF_VAR_quorate_cluster_id: '136474f0-599b-5f58-0c3a-6b88d0000000',
    TF_VAR_quorate_endpoint: 'https://vault.example',
  };

  beforeAll(async () => {
    lab = Lab.installed('prod-config');
    const args = ['server', '-dev', '-dev-no-store-token', '-dev-root-token-id=root', `-dev-listen-address=${ADDRESS}`];
    const engine = execa(await testEngine('2.7.2', 'openbao'), args, { cancelSignal: stop.signal, reject: false });
    await new Promise((started) => engine.stdout.on('data', (text) => /Root Token/.test(text) && started(text)));
    await request('DELETE', 'sys/mounts/secret');
    offerVaultProvider(join(lab.home, '.local/share'));
    const files = {
      'cdktf.json': '{ "app": "node --import tsx main.ts" }',
      'configuration.ts': CONFIGURATION,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(lab.dir, name), text);
    const custody = { type: 'pgp' as const, shares: 1, threshold: 1, recipients: [] };
    await initialize(openEnvironment(lab.dir, 'prod'), ['alice'], { custody });
    await request('PUT', 'sys/policies/acl/people', { policy: FOREIGN });
    await request('PUT', 'sys/policies/acl/app-database', { policy: SAME });
    await deploy(mainWith('samples: true', UNASKED));
    const { text } = await deploy(mainWith('samples: true'));
    const imported = await deploy(mainWith('samples: true', /\.addOverride.+/.exec(text)?.[0]));
    expect(imported.exitCode, imported.text).toBe(0);
    writeFileSync(join(lab.dir, 'main.ts'), mainWith('samples: true', UNASKED));
    // Once the samples exist, nobody has to ask for them.
    await lab.deploy(variables);
    dir = join(lab.dir, 'cdktf.out/stacks/prod-config');
    base = readFileSync(join(dir, 'cdk.tf.json'), 'utf8');
  }, 300_000);
  afterAll(() => {
    stop.abort();
    rmSync(dirname(lab.dir), { recursive: true });
  });

  async function request(method: string, path: string, body = {}): Promise<void> {
    const options = { method, headers: { 'x-vault-token': 'root' }, body: JSON.stringify(body) };
    expect((await fetch(`http://${ADDRESS}/v1/${path}`, options)).ok).toBe(true);
  }

  async function deploy(main: string): Promise<Outcome> {
    writeFileSync(join(lab.dir, 'main.ts'), main);
    const outcome = await lab.tryDeploy({ variables });
    const reply = await fetch(`http://${ADDRESS}/v1/sys/policies/acl/people`, { headers: { 'x-vault-token': 'root' } });
    deploys.push({ ...outcome, people: ((await reply.json()) as Json).data.policy });
    return outcome;
  }

  async function reviews(edit: (resources: Json) => unknown, text = base) {
    const head = JSON.parse(text);
    edit(head.resource);
    writeFileSync(join(dir, 'cdk.tf.json'), JSON.stringify(head));
    using pair = new OfflinePair(JSON.parse(base), head);
    const [offline, real] = [await pair.offline(), await reviewIn(dir, variables)];
    return { offline, real, refusal: refusalOf(offline, real, offline.approval?.configuration)?.join('\n') };
  }

  test('adds no samples to production unasked', () => {
    expect(deploys[0]).toMatchObject({ exitCode: 4, stderr: expect.stringContaining('QRT-SAMPLES'), people: FOREIGN });
  });

  test('overwrites a policy with other rules only after it was imported, and the review shows that', () => {
    const [, refused, imported] = deploys;
    expect(refused).toMatchObject({ exitCode: 4, people: FOREIGN });
    expect(refused?.stderr).toMatch(/QRT-POLICY-EXISTS: .* other rules: people$/m);
    expect(imported?.stdout).toContain('team/*');
    expect(imported?.people).toContain('secret/data/app/*');
  });

  test('imports its objects after the loss of its state, and removes an administrator who is no longer listed', async () => {
    const keysAt = async (path: string) => {
      const reply = await fetch(`http://${ADDRESS}/v1/${path}?list=true`, { headers: { 'x-vault-token': 'root' } });
      return ((await reply.json()) as Json).data.keys;
    };
    const issuers = await keysAt('pki/issuers');
    await request('POST', 'auth/userpass/users/alice/password', { password: 'her own password' });
    await request('POST', 'auth/userpass/users/stranger', { password: 'no administrator' });
    await request('POST', 'auth/approle/role/app', { secret_id_ttl: 777 });
    rmSync(join(lab.dir, '.quorate/prod/prod-config.tfstate'));
    try {
      const { exitCode, text } = await deploy(mainWith().replace(", 'bob'", ''));
      expect(exitCode, text).toBe(0);
      expect(text).toMatch(
        /administrator\["bob"\] \(no longer listed.*administrator bob removed.*777.*: 0 created, 1 changed, 3 destroyed/s,
      );
      expect(await keysAt('auth/userpass/users')).toEqual(['alice', 'stranger']);
      expect(await keysAt('pki/issuers')).toEqual(issuers);
      await request('POST', 'auth/userpass/login/alice', { password: 'her own password' });
    } finally {
      expect.soft((await deploy(mainWith())).text).toContain(': 3 created, 0 changed, 0 destroyed');
    }
  }, 300_000);

  test('has only resources whose every argument has a meaning', async () => {
    const { stdout } = await lab.run('terraform', ['providers', 'schema', '-json'], { cwd: dir });
    const schemas = Object.values<Json>(JSON.parse(stdout).provider_schemas)[0].resource_schemas;
    const sources = await execa('grep', [
      '-rhoP',
      '(?<!ephemeral\\.)\\bvault_\\w+',
      'src/constructs',
      'src/cli',
      'docs/guides',
    ]);
    const types = [...new Set(sources.stdout.split('\n'))].filter((type) => type in schemas);
    expect(types.length).toBeGreaterThanOrEqual(20);
    expect(types.filter((type) => !isKnownType(type))).toEqual([]);
    const argumentsOf = ({ attributes, block_types = {} }: Json): string[] => [
      ...Object.keys(attributes).filter((name) => attributes[name].optional || attributes[name].required),
      ...Object.keys({ ...block_types, ...attributes.tune?.type[1][1], ...block_types.postgresql?.block.attributes }),
    ];
    const unknown = types.flatMap((type) => argumentsOf(schemas[type].block).filter((name) => !meaningOf(type, name)));
    expect(unknown).toEqual([]);
  });

  test('a changed description is green and short', async () => {
    const { offline, real, refusal } = await reviews(({ vault_mount }) =>
      Object.assign(vault_mount.secret, { description: 'a' }),
    );
    expect([real.decision, offline.decision, real.drift, refusal]).toEqual(['changes', 'changes', [], undefined]);
    expect((await render(real, 'terminal')).split('\n').length).toBeLessThanOrEqual(30);
  });

  test('administrators are added and removed by name', async () => {
    const { offline, real, refusal } = await reviews(() => undefined, base.replaceAll('bob', 'carol'));
    for (const { findings } of [real, offline])
      expect(findings.map(({ title }) => title)).toEqual(['administrator bob removed', 'administrator carol added']);
    expect(refusal).toBeUndefined();
  });

  test('a first application with AWS and GitHub is one sentence, in a review of at most ten lines', async () => {
    const logins = `Login.awsRole('arn:aws:iam::123456789012:role/shop'), Login.github({ repositoryId: 74, ref: 'refs/heads/main' })`;
    const main = mainWith()
      .replace(
        'new ConfigurationStack',
        "import { Application, Login } from 'quorate';\nconst config = new ConfigurationStack",
      )
      .replace('app.synth', `new Application(config, 'shop', { reads: ['shop/*'], logins: [${logins}] });\napp.synth`);
    writeFileSync(join(lab.dir, 'main.ts'), main);
    await lab.run(process.execPath, ['--import', 'tsx', 'main.ts']);
    const { offline, real, refusal } = await reviews(() => undefined, readFileSync(join(dir, 'cdk.tf.json'), 'utf8'));
    const sentence =
      /^shop may now read shop\/\*, from role \S+shop, or auth\/github with ref refs\/heads\/main and repository_id 74$/;
    for (const { findings } of [real, offline])
      expect(findings).toMatchObject([{ title: expect.stringMatching(sentence) }]);
    const text = await render(real, 'terminal');
    expect(text.trimEnd().split('\n').length, text).toBeLessThanOrEqual(10);
    expect(refusal).toBeUndefined();
  });

  test('other edits get the same verdict with and without access, and their approval holds', async () => {
    const { offline, real, refusal } = await reviews((all) => {
      Object.assign(all.vault_approle_auth_backend_role.machine, {
        token_period: 3600,
        token_bound_cidrs: ['10.0.0.0/8'],
      });
      all.vault_approle_auth_backend_role.machine.token_policies.push('people');
      all.vault_approle_auth_backend_role.batch = { backend: 'approle', role_name: 'batch' };
      all.vault_auth_backend.userpass.tune[0].max_lease_ttl = '800h';
      all.vault_policy['app-secrets'].policy += '\npath "secret/*" { capabilities = ["read"] }';
      all.vault_mount.database.max_lease_ttl_seconds = 60;
      all.vault_pki_secret_backend_crl_config.crl.disable = true;
      delete all.vault_pki_secret_backend_role.certificate.allow_localhost;
    });
    expect(verdictOf(offline)).toEqual(verdictOf(real));
    expect(new Set(real.findings.map(({ address }) => address))).toEqual(
      new Set(real.changes.map(({ address }) => address)),
    );
    expect(refusal).toBeUndefined();
  });

  test('drift stops an approved deploy, even in the edited argument', async () => {
    await request('POST', 'auth/approle/role/app', { token_ttl: 60, token_policies: ['app-secrets'] });
    const { refusal } = await reviews((all) => {
      all.vault_approle_auth_backend_role.machine.token_ttl = 7200;
      all.vault_approle_auth_backend_role.machine.token_policies.push('people');
    });
    expect(refusal).toMatch(/does more.*update vault_approle_auth_backend_role.machine: token_policies.*token_ttl/s);
  });

  test('a deploy stops if the search for lost objects fails', async () => {
    writeFileSync(join(dir, 'cdk.tf.json'), base);
    for (const [name, value] of Object.entries({ ...lab.environmentVariables(), ...variables }))
      vi.stubEnv(name, value);
    const stack = { name: 'prod-config', dir, configurationFile: join(dir, 'cdk.tf.json') };
    const plan = await planIn(stack).finally(() => vi.unstubAllEnvs());
    const search = (VAULT_ADDR: string) =>
      findLostObjects({ cwd: lab.dir, env: { ...variables, VAULT_ADDR }, note: () => undefined }, plan, 'option');
    try {
      expect(await search(variables.VAULT_ADDR)).toBeNull();
      await expect(search('http://127.64.251.1:1')).rejects.toMatchObject({ code: 'QRT-POLICY-UNREADABLE' });
    } finally {
      plan.dispose();
    }
  });

  test('deletes a mount only with an acknowledgement, and never in a destroy or under plain Terraform', async () => {
    const read = () => fetch(`http://${ADDRESS}/v1/secret/data/app/kept`, { headers: { 'x-vault-token': 'root' } });
    await request('POST', 'secret/data/app/kept', { data: { a: 'b' } });
    const blocked = await deploy(mainWith('samples: false'));
    expect(blocked).toMatchObject({ exitCode: 4, stderr: expect.stringContaining('QRT-REVIEW-BLOCKED') });
    expect(blocked.stdout).toMatch(/QRV-PROTECTED-DESTROYED.*\n.*vault_mount.secret/);
    const io = { cwd: lab.dir, env: {}, interactive: false, print: () => undefined, note: () => undefined };
    const context = { io, name: 'prod', env: { ...lab.environmentVariables(), ...variables } };
    await expect(checkDirectApply(context, ['terraform', `-chdir=${dir}`, 'apply'])).rejects.toMatchObject({
      code: 'QRT-MOUNT-DELETED',
    });

    const expires = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
    const entry = { code: 'QRV-PROTECTED-DESTROYED', environment: 'prod-config', reason: 'nobody uses it', expires };
    const acknowledgements = ['pki', 'database'].map((name) => ({ ...entry, address: `vault_mount.${name}` }));
    writeFileSync(join(lab.dir, 'ack.json'), JSON.stringify({ acknowledgements }));
    writeFileSync(join(lab.dir, 'main.ts'), mainWith('secrets: true'));
    const reduced = await lab.quorate(['deploy', 'prod-config', '--auto-approve', '--ack', 'ack.json'], {
      variables: { ...variables, CI: '' },
    });
    expect(reduced.exitCode, reduced.text).toBe(0);
    const destroyed = await lab.quorate(['destroy', 'prod-config', '--auto-approve'], { variables });
    expect(destroyed.stderr).toMatch(/QRT-MOUNT-DELETED: .*vault_mount.secret/);
    expect((await read()).status).toBe(200);
  }, 300_000);
});
