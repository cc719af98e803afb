import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { stackDir } from '../../../src/terraform/synthesis.js';
import { emptyProject } from '../../support/cli/project.js';

test.each(['utf8', 'utf16le'] as const)(
  'the directory of a stack is read from a cdktf.json in %s with a byte-order mark',
  async (encoding) => {
    const dir = await emptyProject();
    writeFileSync(path.join(dir, 'cdktf.json'), '\uFEFF{ "output": "out" }', encoding);
    expect(stackDir(dir, 'prod')).toBe(path.join(dir, 'out/stacks/prod'));
  },
);
