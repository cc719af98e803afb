import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { App, TerraformStack } from 'cdktf';
import { expect, test } from 'vitest';
import { hclExpression } from '../../../../src/constructs/l1/hcl.js';
import { QuorateCluster } from '../../../../src/constructs/l1/index.js';

test.each([
  ['a text', 'plain "quoted"\n${a}', 'join("", ["plain \\"quoted\\"\\n", a])'],
  ['an interpolation that stands alone', '${quorate_seal.seal.address}', 'quorate_seal.seal.address'],
  ['one with braces and strings in it', '${{ for k, m in x : k => m["}"] }}', '{ for k, m in x : k => m["}"] }'],
  ['an escaped one, which is a text', '$${HOME} and %%{if}', '"\\u0024{HOME} and \\u0025{if}"'],
  ['a number and a truth', [1, true, null], '[1, true, null]'],
  ['keys that are no names', { 'a b': 1, ok: 2 }, '{\n  "a b" = 1\n  ok = 2\n}'],
])('writes %s as HCL', (_, value, expected) => {
  expect(hclExpression(value)).toBe(expected);
});

test('a stack that is synthesised as HCL has all attributes of our resources', () => {
  const outdir = mkdtempSync(path.join(tmpdir(), 'hcl-'));
  const app = new App({ outdir, hclOutput: true, skipBackendValidation: true });
  const stack = new TerraformStack(app, 'lab');
  new QuorateCluster(stack, 'cluster', {
    environment: 'lab',
    name: 'vault',
    engine: { name: 'vault', version: '1.21.1' },
    seal: { type: 'shamir' },
    custody: { type: 'lab', shares: 5, threshold: 3, recipients: [] },
    members: {},
    policies: { reader: 'path "kv/*" {\n  capabilities = ["read"]\n}\n' },
  });
  const { hcl } = stack.toHclTerraform() as { hcl: string };
  rmSync(outdir, { recursive: true });
  expect(hcl).toContain('environment = "lab"');
  expect(hcl).toContain('threshold = 3');
  expect(hcl).toContain('reader = "path \\"kv/*\\" {\\n  capabilities = [\\"read\\"]\\n}\\n"');
});
