import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { FORMATS, render } from '../../../../src/review/render/index.js';
import { reviewSynthetic } from '../../../support/review/review.js';
import { runs } from '../../../support/review/runs.js';

/** Objects of many providers that contain a secret beside its name, without a mark. */
const LOCATIONS: Readonly<Record<string, (name: string, secret: string) => object>> = {
  'aws_ecs_task_definition.a': (name, value) => ({
    container_definitions: JSON.stringify([{ name: 'web', environment: [{ name, value }] }]),
  }),
  'aws_lambda_function.a': (name, value) => ({ environment: [{ variables: { [name]: value } }] }),
  'aws_codebuild_project.a': (name, value) => ({
    environment: [{ environment_variable: [{ name, type: 'PLAINTEXT', value }] }],
  }),
  'aws_elastic_beanstalk_environment.a': (name, value) => ({
    setting: [{ namespace: 'aws:elasticbeanstalk:application:environment', name, value }],
  }),
  'aws_ssm_parameter.a': (name, value) => ({ name: `/prod/${name}`, type: 'String', value }),
  'azurerm_linux_web_app.a': (name, value) => ({ app_settings: { [name]: value } }),
  'azurerm_container_group.a': (name, value) => ({ container: [{ environment_variables: { [name]: value } }] }),
  'google_cloud_run_service.a': (name, value) => ({
    template: [{ spec: [{ containers: [{ env: [{ name, value }] }] }] }],
  }),
  'google_cloudfunctions_function.a': (name, value) => ({ environment_variables: { [name]: value } }),
  'google_cloudbuild_trigger.a': (name, value) => ({ build: [{ step: [{ env: [`${name}=${value}`] }] }] }),
  'kubernetes_deployment.a': (name, value) => ({
    spec: [{ template: [{ spec: [{ container: [{ env: [{ name, value }] }] }] }] }],
  }),
  'docker_container.a': (name, value) => ({ env: ['PATH=/bin', `${name}=${value}`] }),
  'nomad_job.a': (name, value) => ({ jobspec: `job "a" {\n  env {\n    ${name} = "${value}"\n  }\n}\n` }),
  'helm_release.a': (name, value) => ({ values: [`env:\n  - name: ${name}\n    value: ${value}\n`] }),
  'aws_instance.script': (name, value) => ({ user_data: `#!/bin/sh\nexport ${name}=${value}\nrun\n` }),
  'aws_instance.gzip': (name, value) => ({
    user_data_base64: gzipSync(`#!/bin/sh\nexport ${name}='${value}'\nrun\n`).toString('base64'),
  }),
  'aws_instance.curl': (name, value) => ({
    user_data: `#!/bin/sh\ncurl -d "{\\"${name}\\":\\"${value}\\"}" x\nrun\n`,
  }),
  'custom_thing.base64': (name, value) => ({
    settings: Buffer.from(JSON.stringify({ env: [{ name, value }] })).toString('base64'),
  }),
  'custom_thing.nested': (name, value) => ({ body: JSON.stringify({ inner: JSON.stringify({ [name]: value }) }) }),
  'custom_thing.options': (_name, value) => ({ command: ['serve', '--db-password', value] }),
  'custom_thing.connection': (_name, value) => ({
    text: `Server=tcp:db,1433;User ID=app;Password=${value};Encrypt=True`,
  }),
  'custom_thing.url': (_name, value) => ({ target: `postgres://app:${value}@db.example:5432/app` }),
};

const NAMES = [
  'DB_PASSWORD',
  'PGPASSWORD',
  'DB_PASSWORD_2',
  'SECRET_KEY_BASE',
  'ENCRYPTION_KEY',
  'ApiToken',
  'jwtSecret',
];

async function reports(address: string, before: object | null, after: object): Promise<string> {
  const actions = [before === null ? 'create' : 'update'];

  const review = reviewSynthetic([{ address, actions, before, after }]);
  const texts = await Promise.all(FORMATS.map((format) => render(review, format, { verbose: true })));
  return texts.join('\n');
}

describe('a secret whose name says that it is one', () => {
  it.each(Object.entries(LOCATIONS))('is masked in every report, and is reported: %s', async (address, location) => {
    await fc.assert(
      fc.asyncProperty(
        fc.constantFrom(...NAMES),
        // Also a plain word, which is not masked inside other texts.
        fc.oneof(fc.stringMatching(/^kanarie[a-z0-9]{4,9}$/), fc.constant('kanarie')),
        fc.boolean(),
        async (name, secret, isUpdate) => {
          const after = location(name, secret);
          const shown = await reports(address, isUpdate ? location('OTHER', 'plain-value') : null, after);
          expect(shown).not.toContain('kanarie');
          expect(shown).toContain('QRV-SECRET-CLEAR');
        },
      ),
      runs(6),
    );
  });

  it.each([
    ['the name of a stored secret', { name: 'DB_PASSWORD', value: 'arn:aws:secretsmanager:eu-west-1:1:secret:db' }],
    ['a reference to a vault', { name: 'DB_PASSWORD', value: '@Microsoft.KeyVault(SecretUri=https://v.example/s)' }],
    ['a path', { name: 'DB_PASSWORD_FILE', value: '/run/secrets/db' }],
    ['a number of seconds', { name: 'TOKEN_TTL', value: '3600' }],
  ])('is not assumed when the value is %s', (_name, variable) => {
    const after = { container_definitions: JSON.stringify([{ environment: [variable] }]) };
    const { findings } = reviewSynthetic([{ address: 'aws_ecs_task_definition.a', actions: ['create'], after }]);
    expect(findings).toEqual([]);
  });
});

describe('an ordinary word', () => {
  const marked = (password: string, others: object[]) =>
    reviewSynthetic([
      {
        address: 'azurerm_postgresql_server.db',
        actions: ['create'],
        after: { administrator_login_password: password },
        afterSensitive: { administrator_login_password: true },
      },
      ...others.map((after, index) => ({ address: `aws_instance.a${index}`, actions: ['create'], after })),
    ]);

  it.each(['password', 'production', 'PRODUCTION', 'Monitoring'])(
    'is not masked in the whole report when the secret is %s',
    (word) => {
      const others = Array.from({ length: 4 }, (_, index) => ({ name: `${word}-web-${index}`, stage: word }));
      const text = JSON.stringify(marked(word, others));
      expect(text).toContain('administrator_login_password');
      expect(text).toContain(`${word}-web-3`);
      expect(text).not.toContain('(masked)');
      expect(text).toContain('(sensitive value)');
    },
  );

  it('is masked where a whole value equals it, and in scripts', () => {
    const text = JSON.stringify(marked('sunshine', [{ copy: 'sunshine', user_data: 'a\necho sunshine | login\nb\n' }]));
    expect(text).not.toContain('sunshine');
  });
});

describe('a parameter that is no secret', () => {
  it('is shown in all other places, although its provider marks the value of every parameter', () => {
    const parameter = { name: '/net/vpc', type: 'String', value: 'network-of-everybody-1' };
    const review = reviewSynthetic([
      { address: 'aws_ssm_parameter.a', actions: ['create'], after: parameter, afterSensitive: { value: true } },
      { address: 'aws_vpc.a', actions: ['create'], after: { vpc: 'network-of-everybody-1' } },
    ]);
    expect(review.findings).toEqual([]);
    expect(JSON.stringify(review)).toContain('network-of-everybody-1');
  });
});
