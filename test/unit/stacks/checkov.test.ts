import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';

/** Path of checkov. It is optional, because installing it takes longer than all tests of the stacks. */
const CHECKOV = process.env['QUORATE_CHECKOV'];
const LONG_MS = 300_000;

describe.runIf(CHECKOV)('checkov on the stack prod', () => {
  it(
    'reports nothing that docs/testing.md does not explain',
    async () => {
      const dir = mkdtempSync(path.join(tmpdir(), 'quorate-checkov-'));
      onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
      const reviewed = path.join(import.meta.dirname, 'golden/prod.json');
      writeFileSync(path.join(dir, 'cdk.tf.json'), readFileSync(reviewed));
      const wanted = ['-d', dir, '--framework', 'terraform_json', '--compact', '--quiet'];
      const { stdout } = await execa(CHECKOV ?? '', wanted, { reject: false });
      expect(stdout).toMatch(/Passed checks: [1-9]\d+/);
      const failed = new Set(Array.from(stdout.matchAll(/^Check: (\w+):/gm), ([, id = '']) => id));
      const explained = readFileSync('docs/testing.md', 'utf8');
      expect([...failed].filter((id) => !explained.includes(id))).toEqual([]);
    },
    LONG_MS,
  );
});
