import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Terminal } from '../../../../src/provider/protocol/progress.js';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(path.join(tmpdir(), 'terminal-'));
});
afterEach(() => rmSync(dir, { recursive: true }));

describe('progress', () => {
  it('is one line per call, with the line ending of terminals', () => {
    const file = path.join(dir, 'tty');
    writeFileSync(file, '');
    const terminal = new Terminal(() => file);
    terminal.progress('node a joined');
    terminal.progress('two\nlines ');
    expect(readFileSync(file, 'utf8')).toBe('node a joined\r\ntwo lines\r\n');
  });

  it('is dropped if there is no terminal', () => {
    const terminal = new Terminal(() => path.join(dir, 'none'));
    expect(() => terminal.progress('unseen')).not.toThrow();
  });
});
