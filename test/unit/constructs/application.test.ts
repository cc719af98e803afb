import { App, TerraformStack, TerraformVariable, Testing } from 'cdktf';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Provider } from '../../../examples/machines/blocks.js';
import { Application, Custody, Engine, HaCluster, Login, Platform } from '../../../src/constructs/index.js';
import { CLOUDS } from '../../support/clouds/stacks.js';
import { replaceAssets } from '../../support/image/assets.js';
import { assets, RECIPIENTS, removeAssets } from '../../support/stacks/synth.js';

const dir = replaceAssets();
beforeAll(() => {
  dir.assets = assets();
});
afterAll(() => removeAssets(dir.assets));

const ARN = 'arn:aws:iam::123456789012:role/services/shop';
const github = (more = {}) => Login.github({ repositoryId: 74, ref: 'refs/heads/main', ...more });

function configurationIn(app = new App()): TerraformStack {
  const stack = new TerraformStack(app, 'prod-config');
  new Provider(stack, 'hashicorp/vault', '5.9.0');
  const condition = '${var.quorate_environment == "prod"}';
  new TerraformVariable(stack, 'quorate_environment', {}).addValidation({ condition, errorMessage: 'Another one.' });
  return stack;
}

function resourcesOf(props: object, id = 'shop', stack = configurationIn()) {
  new Application(stack, id, { reads: ['shop/*'], logins: [Login.appRole()], ...props });
  return JSON.parse(Testing.synth(stack, true)).resource;
}

function clusterIn(app: App, props: object): TerraformStack {
  const stack = new TerraformStack(app, 'prod');
  const custody = Custody.pgp({ recipients: RECIPIENTS, threshold: 2 });
  const platform = Platform.aws({ region: 'eu-west-1' });
  new HaCluster(stack, 'vault', { engine: Engine.vault('1.21.4'), platform, custody, ...props });
  return stack;
}

test('an application may read and write its data, and neither list nor delete it', () => {
  expect(resourcesOf({ writes: ['shop/cache/+'] }).vault_policy['application-shop'].policy.split('\n')).toEqual([
    'path "secret/data/shop/*" { capabilities = ["read"] }',
    'path "secret/data/shop/cache/+" { capabilities = ["create","update","patch"] }',
  ]);
});

test("an IAM login is bound to the role without its path, to the cluster's ID and to its region", () => {
  const app = new App({ outdir: dir.assets });
  clusterIn(app, {});
  const resources = resourcesOf({ logins: [Login.awsRole(ARN)] }, 'shop', configurationIn(app));
  expect(resources.vault_aws_auth_backend_role.aws_shop).toMatchObject({
    bound_iam_principal_arns: ['arn:aws:iam::123456789012:role/shop'],
    token_max_ttl: 3600,
  });
  expect(resources.vault_aws_auth_backend_client.aws).toMatchObject({
    iam_server_id_header_value: '${var.quorate_cluster_id}',
    sts_endpoint: 'https://sts.eu-west-1.amazonaws.com',
  });
});

test('applications share the mount and the auth methods', () => {
  const stack = configurationIn();
  const logins = [Login.awsRole(ARN), github(), Login.appRole()];
  new Application(stack, 'first', { reads: ['first/*'], logins });
  const { vault_mount, vault_auth_backend, vault_jwt_auth_backend_role } = resourcesOf({ logins }, 'second', stack);
  expect([vault_mount, vault_auth_backend, vault_jwt_auth_backend_role].map(Object.keys)).toEqual([
    ['secret'],
    ['approle', 'aws', 'issuer-check'],
    ['github_first', 'github_second'],
  ]);
});

const operators = ['10.1.0.0/24'];
const [azure, google] = CLOUDS;
const PLATFORMS = {
  aws: (more = {}) => Platform.aws({ region: 'eu-west-1', ...more }),
  azure: (more = {}) => Platform.azure({ ...azure.location, operators, ...more }),
  google: (more = {}) => Platform.google({ ...google.location, operators, ...more }),
};

/** The addresses in the cluster's stack, in an app with these logins. */
function clusterWith(props: object, ...logins: Login[]): string[] {
  const app = new App({ outdir: dir.assets });
  const cluster = clusterIn(app, props);
  resourcesOf({ logins }, 'shop', configurationIn(app));
  const types: Record<string, object> = JSON.parse(Testing.synth(cluster)).resource;
  return Object.entries(types).flatMap(([type, blocks]) => Object.keys(blocks).map((id) => `${type}.${id}`));
}

test.each(Object.entries(PLATFORMS))(
  'on %s, a login does what outboundHttps does if it needs that',
  (name, platform) => {
    const closed = clusterWith({ platform: platform() }, Login.appRole());
    const open = clusterWith({ platform: platform({ outboundHttps: true }) }, Login.appRole());
    expect(open.filter((address) => !closed.includes(address)).join()).toMatch(/(?=.*_nat)(?=.*outbound_https)/);
    expect(
      clusterWith({ platform: platform() }, github(), Login.gitlab({ projectId: 1, protectedOnly: true })),
    ).toEqual(open);
    expect(clusterWith({ platform: platform({ outboundHttps: true }) }, github())).toEqual(open);
    expect(clusterWith({ platform: platform() }, Login.awsRole(ARN))).toEqual(name === 'aws' ? closed : open);
    expect(clusterWith({ platform: platform(), proxy: { url: 'http://10.1.0.9:3128' } }, github())).toEqual(closed);
  },
);

test('OpenBao needs the plugin for an IAM login', () => {
  const app = new App({ outdir: dir.assets });
  clusterIn(app, {
    engine: Engine.file({ name: 'openbao', version: '2.7.2', path: 'bao', sha256: 'a'.repeat(64) }),
    platform: Platform.local(),
    custody: Custody.lab(),
  });
  expect(() => resourcesOf({ logins: [Login.awsRole(ARN)] }, 'shop', configurationIn(app))).toThrow('image.plugins');
});

test('a mistyped policy fails at synthesis, with the nearest name', () => {
  const stack = configurationIn();
  new Application(stack, 'reports', { reads: ['reports/*'], logins: [Login.appRole()] });
  expect(() => resourcesOf({ policies: ['application-report'] }, 'shop', stack)).toThrow(
    /nearest is 'application-reports'/,
  );
  const { vault_approle_auth_backend_role: roles } = resourcesOf({ existingPolicies: ['legacy'] });
  expect(roles.approle_shop.token_policies).toContain('legacy');
});

test.each([
  [{ reads: ['*'] }, 'first segment has no wildcard'],
  [{ reads: ['shop/*" { capabilities = ["sudo"] }'] }, 'expected a path'],
  [{ reads: ['secret/shop/*'] }, 'without the mount'],
  [{ reads: ['setup/*'] }, 'credentials of the configuration stack'],
  [{ reads: [] }, 'expected reads or writes'],
  [{ read: ['shop/db'] }, 'Unrecognized key'],
  [{ logins: [] }, 'expected a login'],
  [{ logins: [Login.awsRole()] }, 'the ARN of an IAM role'],
  [{ logins: [Login.awsRole('arn:aws:iam::123456789012:role/*')] }, 'without wildcards'],
  [{ logins: [github({ ref: undefined })] }, 'everybody who can push a branch'],
  [{ logins: [github({ ref: 'refs/heads/a,refs/heads/b' })] }, 'write several as a list'],
  [{ logins: [github({ workflow: '*.yml' })] }, 'a file in .github/workflows'],
  [{ logins: [github({ branch: 'main' })] }, 'Unrecognized key'],
  [{ logins: [Login.kubernetes({ namespace: 'shop', serviceAccount: 'app' })] }, 'issuer'],
])('%j is rejected with "%s"', (props, reason) => {
  expect(() => resourcesOf(props)).toThrow(reason);
});
