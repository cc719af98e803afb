import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { EVERYTHING } from '../support/everything.js';
import { Lab } from '../support/labs/lab.js';

const EXAMPLE = fileURLToPath(new URL('../../examples/hcl', import.meta.url));

describe('a lab written in HCL', () => {
  let lab: Lab;
  let example: string;
  beforeAll(async () => {
    lab = Lab.create({ label: 'hcl', variables: { QUORATE_LAB_ENGINE: 'openbao@2.7.2', QUORATE_LAB_SEAL: 'transit' } });
    // The example beside the project, with the name of this environment.
    example = path.join(lab.dir, '..', 'example');
    cpSync(EXAMPLE, example, { recursive: true });
    const file = path.join(example, 'main.tf');
    const text = readFileSync(file, 'utf8').replace(/"lab"$/m, `"${lab.environment}"`);
    writeFileSync(file, text.replace('.quorate/lab/', `.quorate/${lab.environment}/`));
    expect((await lab.quorate(['provider', 'install'])).exitCode).toBe(0);
  });
  afterAll(async () => {
    await lab.quorate(['down', lab.environment, '--force'], { cwd: example });
    await lab.remove();
  });

  const terraform = async (cwd: string, ...args: string[]) => {
    const done = await lab.run('terraform', args, { cwd });
    expect(done.exitCode, done.text).toBe(0);
    return done;
  };

  /** The fingerprint of a plan of the directory. */
  async function fingerprintOf(dir: string): Promise<string> {
    await terraform(dir, 'init', '-input=false');
    await terraform(dir, 'plan', '-input=false', '-out=plan');
    const { stdout } = await lab.quorate(['review', path.join(dir, 'plan'), '--fingerprint']);
    expect(stdout).toMatch(/^qrf\d:/);
    return stdout;
  }

  test('has the same plan as the construct, and as the HCL that the stack is exported to', async () => {
    const { stdout } = await lab.quorate(['review', '--stack', lab.environment, '--fingerprint']);
    const module = path.join(lab.dir, 'modules/lab');
    const exported = await lab.quorate(['provider', 'export', lab.environment, 'modules/lab']);
    expect(exported.exitCode, exported.text).toBe(0);
    expect(await fingerprintOf(module)).toBe(stdout);
    expect(await fingerprintOf(example)).toBe(stdout);
  });

  test.runIf(EVERYTHING)('is created and upgraded by terraform apply', async () => {
    const status = async () =>
      JSON.parse((await lab.quorate(['status', lab.environment, '--json'], { cwd: example })).stdout);
    await terraform(example, 'apply', '-auto-approve', '-var=engine_version=2.7.1');
    expect(await status()).toMatchObject({ healthy: true, voters: 3, engine: { version: '2.7.1' } });
    await terraform(example, 'apply', '-auto-approve');
    expect(await status()).toMatchObject({ healthy: true, voters: 3, engine: { version: '2.7.2' } });
  });
});
