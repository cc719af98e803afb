import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect } from 'vitest';
import { storeCommand } from '../../../src/cli/store.js';
import { openEnvironment } from '../../../src/environment/index.js';
import { call } from '../cli/called.js';
import { projectWith } from '../cli/project.js';
import { until } from '../until.js';

const QUORATE = fileURLToPath(new URL('../../../dist/quorate/main.mjs', import.meta.url));
const LOCAL = { terraform: { backend: { local: { path: '../../../.quorate/prod/terraform.tfstate' } } } };
const env = { CHECKPOINT_DISABLE: '1' };

/** A project whose store has CAs, and whose local state has one resource. */
export async function deployed(configuration: object = {}) {
  const dir = await projectWith({ ...LOCAL, ...configuration });
  await openEnvironment(dir, 'prod').signer.prepare();
  const instances = [{ schema_version: 0, attributes: { id: 'first' } }];
  const provider = 'provider["terraform.io/builtin/terraform"]';
  const resources = [{ mode: 'managed', type: 'terraform_data', name: 'first', provider, instances }];
  const state = { version: 4, terraform_version: '1.6.0', serial: 3, lineage: 'ours', outputs: {}, resources };
  writeFileSync(join(dir, '.quorate/prod/terraform.tfstate'), JSON.stringify(state));
  return { dir, move: (...args: string[]) => call(storeCommand, dir, ['move', 'prod', ...args]) };
}

/** A clone with a module that waits in its apply until the file `go` exists. */
export async function cloneOf(project: string) {
  const dir = await projectWith({}, JSON.parse(readFileSync(join(project, 'cdktf.json'), 'utf8')).context);
  const module = `terraform {
  backend "http" {}
}
resource "terraform_data" "first" {}
resource "terraform_data" "second" {
  provisioner "local-exec" { command = "touch waiting; for i in $(seq 1200); do [ -e go ] || sleep 0.1; done" }
}`;
  writeFileSync(join(dir, 'main.tf'), module);
  const program = process.env['TERRAFORM_BINARY_NAME'] ?? 'terraform';
  const terraform = (...args: string[]) =>
    execa(process.execPath, [QUORATE, 'store', 'exec', 'prod', '--', program, ...args], {
      ...{ cwd: dir, env, all: true, reject: false },
    });
  expect(await terraform('init')).toMatchObject({ exitCode: 0 });
  const waits = () => until('the apply waits', async () => existsSync(join(dir, 'waiting')) || { not: '' }, 100_000);
  return { dir, terraform, waits, go: () => writeFileSync(join(dir, 'go'), '') };
}
