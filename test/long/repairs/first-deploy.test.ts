import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Lab } from '../../support/labs/lab.js';
import { mainOf } from '../../support/labs/main-of.js';
import { processesBelow } from '../../support/labs/processes.js';

test('a first deploy whose engines never started is completed by the next one, with a corrected image', async () => {
  const main = (environment: string) =>
    mainOf([{ environment }], { engine: "Engine.vault('1.21.4')", custody: 'Custody.lab()', seal: 'Seal.peers()' });
  const lab = Lab.create({ label: 'first-deploy', main });
  onTestFinished(() => lab.remove());
  const file = path.join(lab.dir, 'templates', 'engine.hcl.hbs');
  const template = readFileSync(file, 'utf8');
  writeFileSync(file, template.replace('storage "raft"', 'storage "punch-cards"'));
  expect(await lab.tryDeploy()).toMatchObject({ exitCode: 1, text: expect.stringContaining('punch-cards') });
  writeFileSync(file, template);
  await lab.deploy();
  expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, nodes: { length: 3 } });
});

test('`down --force` during a first deploy stops it, and leaves nothing', async () => {
  const lab = Lab.create({ label: 'first-deploy' });
  onTestFinished(() => lab.remove());
  let down: ReturnType<Lab['quorate']> | undefined;
  const onLine = (line: string) => {
    if (line.startsWith('create quorate_machine')) down ??= lab.quorate(['down', lab.environment, '--force']);
  };
  await lab.tryDeploy({ onLine });
  expect(await down).toMatchObject({ exitCode: 0, text: expect.stringContaining('stopping the Terraform') });
  expect([existsSync(lab.store), processesBelow(lab.dir)]).toEqual([false, []]);
});
