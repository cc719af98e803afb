import { closeSync, ftruncateSync, openSync, readFileSync, statSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { lastErrorLine, rotateLog, tailOf } from '../../../../src/agent/engine/log-file.js';
import { dataDamage } from '../../../../src/agent/watch/data-watch.js';
import { dir } from '../../../support/agent/directory.js';

const LIMIT = 16 * 1024 * 1024;

/** A log of this size that needs no space on the disk. */
function log(size: number): string {
  const path = join(dir(), 'engine.log');
  const file = openSync(path, 'w');
  ftruncateSync(file, size);
  closeSync(file);
  return path;
}

describe('a log with other options', () => {
  const DAMAGE = 'error initializing storage of type raft: failed to open bolt file: invalid database';
  const json = (level: string) =>
    `{"@level":"${level}","@message":"failed","@module":"core","@timestamp":"2026-12-25T22:01:17.717634Z","error":"no key"}`;
  const having = (...lines: readonly string[]) => {
    const path = join(dir(), 'engine.log');
    writeFileSync(path, lines.join('\n'));
    return path;
  };

  it('has its last error found in JSON, also before a line that is cut off', () => {
    expect(lastErrorLine(having(json('error'), json('info'), '{"@level":"er'))).toBe(
      '2026-12-25T22:01:17.717634Z [ERROR] core: failed: error="no key"',
    );
  });

  it.each([json('info'), '==> OpenBao server started!'])('tells damage from that of an earlier start by %s', (line) => {
    expect(dataDamage(tailOf(having(line, DAMAGE)))).toBe(DAMAGE);
    expect(dataDamage(tailOf(having(DAMAGE, line, 'Error configuring seal')))).toBeNull();
  });
});

describe('rotation', () => {
  it('leaves a log below the limit, and one that does not exist', () => {
    const path = log(LIMIT - 1);
    rotateLog(path);
    rotateLog(`${path}.none`);
    expect(statSync(path).size).toBe(LIMIT - 1);
    expect(statSync(`${path}.1`, { throwIfNoEntry: false })).toBeUndefined();
  });

  it('truncates the file while an engine appends to it; the engine goes on at the start of the file', () => {
    const path = log(LIMIT);
    const engine = openSync(path, 'a');
    rotateLog(path);
    writeSync(engine, 'next line\n');
    closeSync(engine);
    expect(statSync(`${path}.1`).size).toBe(LIMIT);
    expect(readFileSync(path, 'utf8')).toBe('next line\n');
  });
});

describe('the last error line', () => {
  const last = (content: string) => {
    const path = join(dir(), 'engine.log');
    writeFileSync(path, content);
    return lastErrorLine(path);
  };

  it('is null without a log, in an empty one and in one without errors', () => {
    expect(lastErrorLine(join(dir(), 'none'))).toBeNull();
    expect(last('')).toBeNull();
    expect(last('2026-01-01 [INFO]  core: no [WARN] either\n')).toBeNull();
  });

  it.each([
    '2026 [ERROR] core: no barrier',
    'Error parsing listener configuration.',
    'error parsing Seal configuration: no answer',
    'error loading configuration from engine.hcl: error parsing storage',
    'unknown storage type punch-cards',
    'panic: nil map',
  ])('is the newest line that reports an error: %s', (line) => {
    expect(last(`[ERROR] older\n${line}\n[INFO] goes on\n`)).toBe(line);
  });

  it('includes a cause that the engine writes on the following lines', () => {
    const entry = ['[ERROR] core: failed to join:', '  error=', '  | no answer.', '  | ', '  | Code: 400', '  '];
    expect(last(`${entry.join('\n')}\n[INFO] goes on\n`)).toBe(
      '[ERROR] core: failed to join: error= no answer. Code: 400',
    );
  });

  it('is searched at the end of a long log only, and cut to 500 characters', () => {
    expect(last(`[ERROR] ancient\n${'[INFO] x\n'.repeat(2_000)}`)).toBeNull();
    expect(last(`[ERROR] ${'x'.repeat(2_000)}\n`)).toHaveLength(500);
  });
});
