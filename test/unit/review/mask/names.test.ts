import { describe, expect, it } from 'vitest';
import type { Review } from '../../../../src/review/model.js';
import type { SyntheticChange } from '../../../support/review/plans.js';
import { codes, create, reviewSynthetic, update } from '../../../support/review/review.js';

const SECRET = 'pTz3v9QmXw1LrB7sYd2KfH8uJc4NgA6e';
const decided = (review: Review) => review.findings.filter(({ severity }) => severity !== 'note');
const textOf = (changes: readonly SyntheticChange[]) => JSON.stringify(reviewSynthetic(changes));

describe('without marks, as in plans of Terraform 0.12 to 0.14, a secret is masked by its name', () => {
  it.each<[string, object]>([
    ['google_compute_disk', { disk_encryption_key: [{ raw_key: SECRET }] }],
    ['google_compute_instance', { boot_disk: [{ disk_encryption_key_raw: SECRET }] }],
    ['google_container_cluster', { master_auth: [{ client_key: SECRET }] }],
    ['google_secret_manager_secret_version', { secret_data: SECRET }],
    ['aws_vpn_connection', { tunnel1_preshared_key: SECRET }],
    ['azurerm_storage_account', { primary_access_key: SECRET, secondary_access_key: SECRET }],
    ['azurerm_cosmosdb_account', { primary_readonly_key: SECRET }],
    ['azurerm_kubernetes_cluster', { kube_config_raw: SECRET, kube_config: [{ client_key: SECRET }] }],
    ['azurerm_key_vault_secret', { name: 'orders', value: SECRET }],
    ['azurerm_virtual_network_gateway_connection', { shared_key: SECRET }],
    ['azurerm_virtual_machine_extension', { protected_settings: `{"commandToExecute":"login ${SECRET}"}` }],
    ['github_actions_secret', { plaintext_value: SECRET }],
    ['datadog_integration_aws', { app_key: SECRET }],
    ['other_thing', { unheard_of_key: SECRET }],
  ])('%s', (type, values) => {
    const changes = [create(`${type}.a`, values)];
    expect(textOf(changes)).not.toContain(SECRET);
    expect(decided(reviewSynthetic(changes))).toEqual([]);
  });

  it.each<[string, object, string]>([
    ['the key of a file', { s3_key: 'releases/Agent-2F4a/Current1.zip' }, 'Agent-2F4a'],
    ['the attributes of a key', { disk_encryption_key: [{ kms_key_self_link: 'projects/p/keys/a' }] }, 'keys/a'],
    ['the id of a key', { encryption_key: 'arn:aws:kms:eu-west-1:111122223333:key/a' }, '111122223333'],
    ['a key for SSH', { ssh_key: 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA1b' }, 'AAAAC3'],
    ['a switch', { is_secret_data_base64: true }, 'true'],
  ])('but %s is shown', (_name, values, shown) => {
    expect(textOf([create('some_thing.a', values)])).toContain(shown);
  });
});

describe('names that the user chose', () => {
  it.each<[string, object]>([
    ['aws_lambda_function', { environment: [{ variables: { smtp_password: 'k3-Lvv92-aalqp' } }] }],
    ['azurerm_linux_web_app', { app_settings: { db_pass: 'k3-Lvv92-aalqp' } }],
    [
      'google_cloudfunctions2_function',
      { service_config: [{ environment_variables: { jwt_salt: 'k3-Lvv92-aalqp' } }] },
    ],
    ['aws_glue_job', { default_arguments: { '--db_password': 'k3-Lvv92-aalqp' } }],
    ['kubernetes_config_map', { data: { api_token: 'k3-Lvv92-aalqp' } }],
  ])('say that a value is secret in small letters, too: %s', (type, values) => {
    const review = reviewSynthetic([create(`${type}.a`, values)]);
    expect(codes(review)).toEqual(['QRV-SECRET-CLEAR']);
    expect(JSON.stringify(review)).not.toContain('k3-Lvv92');
  });
});

describe('the name of a stored secret', () => {
  const set = (name: string, value: string) => ({ set: [{ name, value, type: '' }] });
  it.each<[string, object, string]>([
    ['existingSecret', set('auth.existingSecret', 'pg-1'), 'pg-1'],
    ['existingSecretPasswordKey', set('auth.existingSecretPasswordKey', 'postgres-pw'), 'postgres-pw'],
    ['secretKeys', set('auth.secretKeys.adminPasswordKey', 'postgres-pw'), 'postgres-pw'],
    ['a secret by its name', set('ingress.tls[0].secretName', 'web-certificate'), 'web-certificate'],
    ['a secret whose value is a name', set('github.secret', 'github-app-credentials'), 'github-app-credentials'],
    ['pull secrets', set('imagePullSecrets[0].name', 'registry-login'), 'registry-login'],
    ['a manifest', { yaml_body: 'kind: Ingress\nspec:\n  secretName: web-certificate\n' }, 'web-certificate'],
    [
      'an external secret',
      {
        yaml_body:
          'kind: ExternalSecret\nspec:\n  data:\n  - secretKey: pgpass\n    remoteRef:\n      key: prod\n  - secretKey: PG_USER\n  secretStoreRef:\n    kind: SecretStore\n',
      },
      'pgpass',
    ],
    ['a variable', { env: [{ name: 'DB_SECRET_NAME', value: 'prod/orders-db' }] }, 'prod/orders-db'],
  ])('is no secret: %s', (_name, values, shown) => {
    const review = reviewSynthetic([create('helm_release.a', values)]);
    expect(review.findings).toEqual([]);
    expect(JSON.stringify(review)).toContain(shown);
  });

  it.each(['SECRET_KEY_BASE', 'clientSecret', 'ACCESS_TOKEN_SECRET'])('but %s is', (name) => {
    const review = reviewSynthetic([create('helm_release.a', set(name, 'k3-Lvv92-aalqp'))]);
    expect(codes(review)).toEqual(['QRV-SECRET-CLEAR']);
  });
});

describe('a secret in a document', () => {
  it.each(['credentials:\n  password: LETTERS\n', 'a: 1\npassword: LETTERS:\n'])('is masked in %j', (document) => {
    expect(JSON.stringify(reviewSynthetic([create('a_b.c', { settings: document })]))).not.toContain('LETTERS');
  });
});

describe('a secret where it belongs', () => {
  it.each<[string, object, object]>([
    ['azurerm_key_vault_secret', { name: 'db-password', value: SECRET }, { value: true }],
    ['gitlab_project_variable', { key: 'DEPLOY_TOKEN', value: SECRET }, { value: true }],
    ['tfe_variable', { key: 'db_password', value: SECRET }, { value: true }],
    ['azurerm_container_app', { secret: [{ name: 'api-key', value: SECRET }] }, { secret: true }],
    ['helm_release', { set_sensitive: [{ name: 'auth.password', value: SECRET }] }, {}],
    ['azuredevops_variable_group', { secret_variable: [{ name: 'API_KEY', value: SECRET }] }, {}],
  ])('is masked and no finding: %s', (type, values, afterSensitive) => {
    const review = reviewSynthetic([create(`${type}.a`, values, { afterSensitive })]);
    expect(decided(review)).toEqual([]);
    expect(JSON.stringify(review)).not.toContain(SECRET);
  });
});

describe('a manifest that its provider marks as a whole', () => {
  const marked = { beforeSensitive: { yaml_body: true }, afterSensitive: { yaml_body: true } };
  const manifest = (image: string) => `apiVersion: apps/v1\nkind: Deployment\nspec:\n  image: ${image}\n`;

  it('is shown by its readable copy, in which keys have another order', () => {
    const copy = (image: string) => `kind: Deployment\napiVersion: apps/v1\nspec:\n    image: "${image}"\n`;
    const values = (image: string) => ({ yaml_body: manifest(image), yaml_body_parsed: copy(image) });
    const text = textOf([update('kubectl_manifest.a', values('web-server:1.4'), values('web-server:1.5'), marked)]);
    expect(text).toContain('image: \\"web-server:1.4\\"');
    expect(text).toContain('image: \\"web-server:1.5\\"');
  });

  it('is shown as well when it is written as JSON', () => {
    const values = (image: string) => ({
      yaml_body: JSON.stringify({ kind: 'Deployment', spec: { image } }),
      yaml_body_parsed: `kind: Deployment\nspec:\n  image: ${image}\n`,
    });
    const text = textOf([update('kubectl_manifest.a', values('web-server:1.4'), values('web-server:1.5'), marked)]);
    expect(text).toContain('image: web-server:1.5');
  });

  it('hides what the copy hides, everywhere', () => {
    const secret = (value: string) =>
      `apiVersion: v1\nkind: Secret\nmetadata:\n  name: a\ndata:\n  anything: ${value}\n`;
    const values = { yaml_body: secret(SECRET), yaml_body_parsed: secret('(sensitive value)') };
    const text = textOf([create('kubectl_manifest.a', values, marked), create('other.b', { copied: SECRET })]);
    expect(text).not.toContain(SECRET);
    expect(text).toContain('kind: Secret');
  });

  it.each<[string, object]>([
    ['text', { manifest: `kind: Secret\nstringData:\n  anything: ${SECRET}\n` }],
    ['an object', { manifest: { kind: 'Secret', data: { anything: SECRET } } }],
  ])('hides the data of a secret that nobody marked: %s', (_form, values) => {
    expect(textOf([create('kubernetes_manifest.a', values)])).not.toContain(SECRET);
  });
});

describe('a script', () => {
  const script = (line: string) => `#!/bin/sh\nset -e\n${line}\n`;
  it.each([
    ['the address of a download', 'curl https://d.example/uploads/anybody/platform/agent/linux/current/install'],
    [
      'such an address with capitals and versions',
      'curl https://d.example/Uploads/MyCompany/PlatformTools/v2/Linux/Current/Install',
    ],
    ['who may log in', 'echo ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGk3TQVbH0s1k0m9dX2yW8zq7rN5uJ4cA6eRi0VoZk5W > keys'],
    [
      'the digest of a download',
      'check sha512-pTz3v9QmXw1LrB7sYd2KfH8uJc4NgA6eRi0VoZk5WqEpTz3v9QmXw1LrB7sYd2KfH8uJc4NgA6eRi0VoZk5Wg==',
    ],
  ])('shows %s', (_name, line) => {
    const text = textOf([update('aws_instance.a', { user_data: script('true') }, { user_data: script(line) })]);
    expect(text).toContain(line);
  });

  it('hides base64 that no reader could judge', () => {
    const key = 'pTz3v9QmXw1LrB7sYd2KfH8uJc4Ng/A6eRi0VoZk5WqE=';
    const text = textOf([update('aws_instance.a', { user_data: script('true') }, { user_data: script(key) })]);
    expect(text).not.toContain('pTz3v9');
  });
});

it('shows a switch in a document although its name sounds secret, and no other value of such a name', () => {
  const user_data = `allow-credentials="true"\nallow_token=${SECRET}\n`;
  const text = textOf([update('aws_instance.a', { user_data: 'a\nb\n' }, { user_data })]);
  expect(text).toContain('allow-credentials=\\"true\\"');
  expect(text).not.toContain(SECRET);
});
