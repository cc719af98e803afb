import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { App, LocalBackend, S3Backend, TerraformStack } from 'cdktf';
import { expect, test } from 'vitest';
import { useSharedState } from '../../../src/constructs/shared-state.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const states = { prod: { ssh: 'ops', directory: '/srv/quorate/prod/state' } };

function synth(outdir: string, id: string, backend: (stack: TerraformStack) => unknown = () => undefined) {
  const app = new App({ outdir, context: { quorate: { states, renamed: { 'prod-eu': 'prod' } } } });
  const stack = new TerraformStack(app, id);
  useSharedState(stack, stack);
  backend(stack);
  app.synth();
  const { terraform, locals } = JSON.parse(readFileSync(join(outdir, 'stacks', id, 'cdk.tf.json'), 'utf8'));
  return { backends: Object.keys(terraform.backend), locals };
}

test('a moved state replaces the local backend of its stack only, also after a rename', async () => {
  const outdir = await temporaryDir();
  const shared = { backends: ['http'], locals: { quorate_shared_state: 'prod' } };
  expect(synth(outdir, 'prod')).toEqual(shared);
  expect(synth(outdir, 'prod-eu', (stack) => new LocalBackend(stack, { path: 'state' }))).toEqual(shared);
  expect(synth(outdir, 'lab')).toEqual({ backends: ['local'], locals: undefined });
});

test('Terraform forgets the local backend, so that it does not offer to copy an old state', async () => {
  const outdir = await temporaryDir();
  const record = join(outdir, 'stacks/prod/.terraform/terraform.tfstate');
  mkdirSync(join(record, '..'), { recursive: true });
  for (const type of ['http', 'local']) {
    writeFileSync(record, JSON.stringify({ backend: { type } }));
    synth(outdir, 'prod');
    expect(existsSync(record)).toBe(type === 'http');
  }
});

test('a stack cannot have a remote backend as well', async () => {
  const outdir = await temporaryDir();
  const remote = (stack: TerraformStack) => new S3Backend(stack, { bucket: 'acme', key: 'prod' });
  expect(() => synth(outdir, 'prod', remote)).toThrow(/both a remote backend and an entry/);
});
