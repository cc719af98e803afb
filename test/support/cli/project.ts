import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ClusterSpec, writeSpec } from '../../../src/cluster/index.js';
import { type Environment, openEnvironment } from '../../../src/environment/index.js';
import { spec, THREE } from '../cluster/spec/example.js';
import { temporaryDir } from '../state/temporary-dir.js';

/** A project in which nothing was deployed. */
export async function emptyProject(): Promise<string> {
  const dir = await temporaryDir();
  await writeFile(join(dir, 'cdktf.json'), '{}');
  return dir;
}

/** A project whose program writes this configuration of the stack `prod`. */
export async function projectWith(configuration: object, context: object = {}): Promise<string> {
  const dir = await temporaryDir();
  const stack = { workingDirectory: 'stacks/prod', synthesizedStackPath: 'stacks/prod/cdk.tf.json' };
  const files = { 'manifest.json': { stacks: { prod: stack } }, [stack.synthesizedStackPath]: configuration };
  const program = `
    import { mkdirSync, writeFileSync } from 'node:fs';
    mkdirSync('cdktf.out/stacks/prod', { recursive: true });
    for (const [name, content] of Object.entries(${JSON.stringify(files)}))
      writeFileSync('cdktf.out/' + name, JSON.stringify(content));`;
  await writeFile(join(dir, 'main.mjs'), program);
  await writeFile(join(dir, 'cdktf.json'), JSON.stringify({ app: 'node main.mjs', context }));
  return dir;
}

/** A project whose environment `test` was deployed, and whose machines are gone. */
export async function deployedProject(
  change: Partial<ClusterSpec> = {},
): Promise<{ readonly dir: string; readonly environment: Environment }> {
  const dir = await emptyProject();
  const environment = openEnvironment(dir, 'test');
  await environment.signer.prepare();
  await writeSpec(environment.store, spec(THREE, change));
  return { dir, environment };
}
