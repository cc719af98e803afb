import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, describe, expect, test } from 'vitest';
import { installedFiles } from '../../../../src/image/machine/installed-files.js';
import { MACHINE_HOME, MACHINE_PROGRAM, MACHINE_RUN } from '../../../../src/schema/index.js';
import { assetsWith } from '../../../support/image/assets.js';
import { MACHINE_TEMPLATES } from '../../../support/image/machine-templates.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

let units: readonly { readonly path: string; readonly content: string }[];
beforeEach(async () => {
  const files = await installedFiles(assetsWith(MACHINE_TEMPLATES), 'engine');
  units = files.filter(({ path }) => path.endsWith('.service'));
});
const engineUnit = () => units.find(({ path }) => path.endsWith('/quorate-engine.service'))?.content ?? '';

describe('a unit of a machine', () => {
  test('takes its variables from files that root alone can write: some of its commands run as root', () => {
    const files = units.flatMap(({ content }) => content.match(/(?<=^EnvironmentFile=-?)[^-].*$/gm) ?? []);
    expect(files.length).toBeGreaterThan(0);
    for (const file of files) expect(file).toMatch(new RegExp(`^${MACHINE_RUN}/[\\w.]+$`));
  });
});

describe('the engine of a machine', () => {
  /** Starts a stand-in for the engine as the unit does; it prints its arguments and variables. */
  async function start(variables?: string): Promise<string> {
    const dir = await temporaryDir();
    for (const name of ['data', 'engine', 'logs', 'program']) mkdirSync(join(dir, name));
    writeFileSync(join(dir, 'program/engine'), '#!/bin/sh\necho "$@"\nenv\n');
    chmodSync(join(dir, 'program/engine'), 0o755);
    if (variables !== undefined) writeFileSync(join(dir, 'engine/variables'), variables);
    // A file that a star in a variable must not become.
    writeFileSync(join(dir, 'NO_PROXY=a.example'), '');
    const [, line = ''] = /^ExecStart=\/bin\/sh -c '(.*)'$/m.exec(engineUnit()) ?? [];
    const script = line
      .replaceAll('$$', '$')
      .replaceAll(MACHINE_HOME, dir)
      .replaceAll(MACHINE_PROGRAM, join(dir, 'program'));
    await execa('/bin/sh', ['-c', script], { cwd: dir, extendEnv: false, env: { PATH: '/usr/bin:/bin' } });
    return (await execa('cat', [join(dir, 'logs/engine.log')])).stdout;
  }

  test('starts with the proxy that its agent laid down', async () => {
    const said = await start('HTTPS_PROXY=http://proxy.example:3128\nNO_PROXY=*.example,10.0.0.0/8\n');
    expect(said).toMatch(/^server -config=/);
    expect(said).toContain('\nHTTPS_PROXY=http://proxy.example:3128\n');
    expect(said).toContain('\nNO_PROXY=*.example,10.0.0.0/8');
  });

  test('starts without one', async () => {
    expect(await start()).toMatch(/^server -config=/);
  });
});
