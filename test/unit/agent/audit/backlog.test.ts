import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { isShipped, nextBatch } from '../../../../src/agent/audit/backlog.js';
import type { AuditPosition } from '../../../../src/protocol/index.js';
import { dir } from '../../../support/agent/directory.js';

test.for([100, 65_535, 65_536, 700_000])(
  'rotated files whose first lines share %i bytes are each read once, and kept until then',
  (shared) => {
    const log = join(dir(), 'audit.log');
    const paths = [`${log}.2`, `${log}.1`, log];
    for (const [index, path] of paths.entries()) writeFileSync(path, `${'k'.repeat(shared)}${index}\n`);
    const read: string[] = [];
    let position: AuditPosition = { file: null, offset: 0 };
    for (let batch = nextBatch(log, position); batch && read.length < 9; batch = nextBatch(log, position)) {
      expect(isShipped(log, position, paths[read.length] ?? log)).toBe(false);
      read.push(batch.lines.toString().slice(shared).trim());
      position = batch.next;
    }
    expect(read).toEqual(['0', '1', '2']);
    expect(isShipped(log, position, `${log}.1`)).toBe(true);
  },
);
