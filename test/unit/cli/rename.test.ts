import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { App, TerraformStack, Testing } from 'cdktf';
import { expect, test } from 'vitest';
import { renameCommand } from '../../../src/cli/rename.js';
import { writeSpec } from '../../../src/cluster/index.js';
import { environmentOf } from '../../../src/environment/project.js';
import { Engine, HaCluster, Platform } from '../../../src/index.js';
import { exitCodeOf } from '../../support/cli/called.js';
import { projectWith } from '../../support/cli/project.js';
import { spec, THREE } from '../../support/cluster/spec/example.js';

async function project(...deployed: string[]) {
  const cwd = await projectWith({});
  for (const environment of deployed)
    await writeSpec(environmentOf(cwd, environment).store, spec(THREE, { environment }));
  const rename = async (...names: string[]) => {
    const notes: string[] = [];
    const note = (text: string) => void notes.push(text);
    await exitCodeOf(renameCommand({ cwd, note, print: note, env: {} } as never), names, note);
    return notes.join('\n');
  };
  const file = join(cwd, 'cdktf.json');
  const renamed = () => JSON.parse(readFileSync(file, 'utf8').replace(/^\uFEFF/, '')).context.quorate?.renamed;
  return { cwd, file, rename, renamed };
}

test('a second rename replaces the first, and both the last and the original name open the environment', async () => {
  const { cwd, file, rename, renamed } = await project('prod');
  writeFileSync(
    file,
    `\uFEFF${JSON.stringify(JSON.parse(readFileSync(file, 'utf8')), null, 4).replaceAll('\n', '\r\n')}`,
  );
  await rename('prod', 'live');
  await rename('live', 'prod-eu');
  expect(renamed()).toEqual({ 'prod-eu': 'prod' });
  expect(['prod-eu', 'prod', 'live'].map((name) => environmentOf(cwd, name).name)).toEqual(['prod', 'prod', 'live']);
  expect(readFileSync(file, 'utf8')).toMatch(/^\uFEFF\{\r\n {4}"/);
});

test.each([
  [['prod', 'staging'], 'QRT-ENVIRONMENT: staging is the name of another environment'],
  [['prod', 'Prod EU'], 'QRT-ENVIRONMENT'],
  [['test', 'live'], 'QRT-NOT-DEPLOYED'],
])('rename %j is refused', async (names, refusal) => {
  const { rename, renamed } = await project('prod', 'staging');
  expect(await rename(...names)).toContain(refusal);
  expect(renamed()).toBeUndefined();
});

function stacks(...ids: string[]): TerraformStack[] {
  const app = Testing.stubVersion(new App({ context: { quorate: { renamed: { live: 'prod' } } } }));
  return ids.map((id) => {
    const stack = new TerraformStack(app, id);
    new HaCluster(stack, 'vault', { engine: Engine.openbao('2.7.2'), platform: Platform.local() });
    return stack;
  });
}

test("a renamed stack keeps its environment, and the state of cdktf's default backend", () => {
  const [stack] = stacks('live') as [TerraformStack];
  stack.prepareStack();
  const { resource } = JSON.parse(Testing.synth(stack, true));
  expect(resource.quorate_cluster.cluster.environment).toBe('prod');
  expect(stack.toTerraform().terraform.backend.local.path).toMatch(/terraform\.prod\.tfstate$/);
});

test('the original name cannot be given to a new stack', () => {
  const [stack] = stacks('live', 'prod') as [TerraformStack];
  expect(() => Testing.synth(stack, true)).toThrow('would be the same environment');
});
