import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  existsSync,
  ftruncateSync,
  linkSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { beforeAll, describe, expect, it } from 'vitest';
import { nextBatch } from '../../../src/agent/audit/backlog.js';
import { rotateAudit } from '../../../src/agent/audit/rotate.js';
import { lastErrorLine, rotateLog } from '../../../src/agent/engine/log-file.js';
import { withForeignFile } from '../../../src/agent/foreign-file.js';
import { identityKeptIn } from '../../../src/agent/prepare/prepare.js';
import { writeDurably } from '../../../src/lib/atomic-file.js';
import { dir } from '../../support/agent/directory.js';
import { IDENTITY } from '../../support/agent/machine.js';

const SECRET = '[ERROR] hvs.canary of the agent\n'.repeat(4);
const LARGE = 16 * 1024 * 1024;
const ANEW = { file: null, offset: 0 };

/**
 * A file of the agent, and what an engine puts into the directory that both share, so that the agent reads or overwrites
 * that file.
 */
function laid(name: string, lay: (secret: string, path: string) => void): { secret: string; path: string } {
  const root = dir();
  const secret = join(root, 'operators');
  writeFileSync(secret, SECRET);
  mkdirSync(join(root, 'logs'));
  const path = join(root, 'logs', name);
  lay(secret, path);
  return { secret, path };
}

const TRICKS = [
  ['a link', symlinkSync],
  ['a second name', linkSync],
  ['a pipe that nobody writes', (_: string, path: string) => void execFileSync('mkfifo', [path])],
  ['a folder', (_: string, path: string) => void mkdirSync(path)],
] as const;

describe.each(TRICKS)('%s in the place of a log', (_, lay) => {
  it('is not read for the engine’s last error', () => {
    expect(lastErrorLine(laid('engine.log', lay).path)).toBeNull();
  });

  it('is not shipped as the audit log', () => {
    expect(nextBatch(laid('audit.log', lay).path, ANEW)).toBeUndefined();
    expect(nextBatch(laid('audit.log.3', lay).path.replace('.3', ''), ANEW)).toBeUndefined();
  });

  it('is not truncated, and does not block the agent', async () => {
    const { secret, path } = laid('engine.log', lay);
    rotateLog(path);
    await rotateAudit(path, { reopen: async () => undefined, room: { largest: 1, kept: 1 } });
    expect(readFileSync(secret, 'utf8')).toBe(SECRET);
  });
});

describe('a file that the agent writes', () => {
  it('replaces a link at its path and does not follow it: the copy of a rotated log', () => {
    const { secret, path } = laid('engine.log.1', symlinkSync);
    const log = path.replace('.1', '');
    ftruncateSync(openSync(log, 'w'), LARGE);
    rotateLog(log);
    expect(readFileSync(secret, 'utf8')).toBe(SECRET);
    expect(withForeignFile(path, (__, { size }) => size)).toBe(LARGE);
  });

  it('replaces a link at its path and does not follow it: a file that is written durably', () => {
    const { secret, path } = laid('identity.json.new', symlinkSync);
    writeDurably(path.replace('.new', ''), 'new');
    expect(readFileSync(secret, 'utf8')).toBe(SECRET);
    expect(readFileSync(path.replace('.new', ''), 'utf8')).toBe('new');
  });
});

it('a machine asks for its identity once, and keeps it where every user can read it', async () => {
  const file = join(dir(), 'quorate', 'identity.json');
  expect(await identityKeptIn(file, async () => IDENTITY)).toEqual(IDENTITY);
  expect(await identityKeptIn(file, () => Promise.reject(new Error('asked again')))).toEqual(IDENTITY);
  expect(execFileSync('stat', ['-c', '%a', file, join(file, '..')], { encoding: 'utf8' })).toBe('644\n755\n');
});

/** Only root can run processes as two users, as on a real machine. */
describe.runIf(process.getuid?.() === 0)('an engine that runs as another user', () => {
  const ENGINE = 59_800;
  const AGENT = 59_801;
  const root = `/tmp/quorate-users-${process.pid}`;
  const program = join(root, 'rotate.cjs');

  beforeAll(async () => {
    mkdirSync(root, { mode: 0o755 });
    await build({ entryPoints: ['src/agent/engine/log-file.ts'], outfile: program, bundle: true, platform: 'node' });
    for (const [name, uid, gid, mode] of [
      ['home', AGENT, AGENT, 0o755],
      ['home/config', AGENT, AGENT, 0o700],
      ['home/logs', ENGINE, AGENT, 0o2770],
    ] as const) {
      mkdirSync(join(root, name));
      chownSync(join(root, name), uid, gid);
      chmodSync(join(root, name), mode);
    }
    return () => rmSync(root, { recursive: true, force: true });
  });
  const as = (uid: number, gid: number, script: string) =>
    spawnSync(process.execPath, ['-e', script], { uid, gid, cwd: join(root, 'home'), encoding: 'utf8' });

  it('has its log rotated by the agent, and cannot add a key to those of the operators', () => {
    const key = 'ssh-ed25519 AAAA the engine’s own';
    as(AGENT, AGENT, "fs.writeFileSync('config/operators', 'the operator', { mode: 0o600 })");
    const trick = as(
      ENGINE,
      ENGINE,
      `process.umask(7); fs.writeFileSync('logs/engine.log', ${JSON.stringify(`${key}\n`)}); fs.truncateSync('logs/engine.log', ${LARGE});
       fs.symlinkSync('../config/operators', 'logs/engine.log.1')`,
    );
    expect(trick.stderr).toBe('');
    const rotated = as(AGENT, AGENT, `require(${JSON.stringify(program)}).rotateLog('logs/engine.log')`);
    expect(rotated.stderr).toBe('');
    expect(readFileSync(join(root, 'home/config/operators'), 'utf8')).toBe('the operator');
    expect(readFileSync(join(root, 'home/logs/engine.log.1'), 'utf8').startsWith(key)).toBe(true);
    expect(readFileSync(join(root, 'home/logs/engine.log'), 'utf8')).toBe('');
    expect(existsSync(join(root, 'home/logs/engine.log.1'))).toBe(true);
  });
});
