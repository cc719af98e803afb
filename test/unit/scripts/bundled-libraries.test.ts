import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
// @ts-expect-error -- scripts run before anything is installed, so they are plain JavaScript without types
import { licencesOf } from '../../../scripts/setup/bundled-libraries.mjs';
import { temporaryDir } from '../../support/state/temporary-dir.js';

test('the licence of every bundled package is in the text, once', async () => {
  const root = await temporaryDir();
  const add = (name: string, more: object, files: Readonly<Record<string, string>> = {}) => {
    const dir = join(root, 'node_modules', name);
    mkdirSync(dir, { recursive: true });
    writeFileSync(join(dir, 'package.json'), JSON.stringify({ name, version: '1.2.3', ...more }));
    for (const [file, text] of Object.entries(files)) writeFileSync(join(dir, file), text);
  };
  add('@scope/one', { license: 'MIT' }, { 'LICENSE.md': 'Copyright One', NOTICE: 'Notice of One' });
  add('two', { license: 'ISC', author: { name: 'Somebody' } });
  add('unused', { license: 'MIT' });
  const inputs = { 'node_modules/@scope/one/a.js': {}, 'dynamic:node_modules/@scope/one/b.js': {} };
  const text = licencesOf([{ inputs }, { inputs: { 'src/main.ts': {}, 'node_modules/two/lib/c.js': {} } }], root);
  expect(text.match(/1\.2\.3/g)).toHaveLength(2);
  expect(text).toMatch(/@scope\/one 1\.2\.3 \(MIT\)\n\nCopyright One\n\nNotice of One/);
  expect(text).toContain('Licence ISC, by Somebody.');
});
