import { EventEmitter, once } from 'node:events';
import { chmodSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ChildSupervisor } from '../../../../src/agent/engine/child-supervisor.js';
import * as atomicFile from '../../../../src/lib/atomic-file.js';
import {
  identityOf,
  isAlive,
  os,
  processIdentity,
  spawnDetached,
  terminateProcess,
} from '../../../../src/lib/index.js';
import { readPidFile } from '../../../../src/lib/pid-file.js';
import { home } from '../../../support/agent/directory.js';
import { silent } from '../../../support/agent/silent.js';
import { until } from '../../../support/until.js';

/** Supervises a script in place of the engine; each run adds a line to `runs`. */
function supervise(script: string, mayStart?: () => boolean) {
  const location = home();
  const binary = join(location.root, 'engine');
  writeFileSync(binary, `#!/bin/sh\necho run >> runs\n${script}\n`);
  chmodSync(binary, 0o755);
  const variables = () => ({ HTTPS_PROXY: 'http://proxy:3128' });
  const supervisor = new ChildSupervisor(binary, location, silent, () => 'signature', variables, mayStart);
  onTestFinished(() => supervisor.stop());
  const runs = () => {
    const path = join(location.root, 'runs');
    return existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n').length : 0;
  };
  return { supervisor, location, runs };
}

/** A slow disk: the next file is written only after `release`. */
function holdNextWrite() {
  const { writeFileAtomically } = atomicFile;
  const disk = new EventEmitter();
  const written: string[] = [];
  const spy = vi.spyOn(atomicFile, 'writeFileAtomically').mockImplementationOnce(async (path, content) => {
    disk.emit('begun');
    await once(disk, 'release');
    await writeFileAtomically(path, content);
    written.push(path);
  });
  onTestFinished(() => spy.mockRestore());
  return { written, begun: once(disk, 'begun'), release: () => disk.emit('release') };
}

const FOREVER = 'exec tail -f /dev/null';
const running = (runs: () => number, count: number) =>
  until(`run ${count} of the engine`, async () => (runs() >= count ? runs() : { not: runs() }));

describe('a supervisor', () => {
  it('runs one engine however often it is told to start', async () => {
    const { supervisor, runs } = supervise(FOREVER);
    await Promise.all([supervisor.start(), supervisor.start()]);
    await supervisor.start();
    await running(runs, 1);
    expect([supervisor.process, supervisor.restarts, supervisor.startedWith]).toEqual(['running', 0, 'signature']);
    await supervisor.stop();
    expect(runs()).toBe(1);
  });

  it('remembers the signal of an engine that was killed, and nothing of one that it has restarted', async () => {
    const { supervisor, runs } = supervise(`[ $(wc -l < runs) != 1 ] || kill -KILL $$; ${FOREVER}`);
    await supervisor.start();
    await running(runs, 2);
    await supervisor.restartAtOnce();
    expect(supervisor.exits.map(({ cause }) => cause)).toEqual(['SIGKILL']);
  });

  it('gives the engine its variables and nothing of the agent’s own', async () => {
    const { supervisor, location, runs } = supervise(`env > variables; ${FOREVER}`);
    await supervisor.start();
    await running(runs, 1);
    const names = await until('the engine has written its variables', async () => {
      const file = join(location.root, 'variables');
      const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
      return text.includes('PATH=') && text.endsWith('\n') ? text.split('\n') : { not: text };
    });
    expect(names).toContain('HTTPS_PROXY=http://proxy:3128');
    expect(names.filter((line) => !/^(HOME|PATH|PWD|OLDPWD|SHLVL|_|HTTPS_PROXY)=|^$/.test(line))).toEqual([]);
  });

  it('leaves no pid file if the engine ends while that is being written', async () => {
    const { supervisor, location } = supervise(FOREVER);
    const write = holdNextWrite();
    await supervisor.start();
    await write.begun;
    const stopped = supervisor.stop();
    await expect.poll(() => supervisor.pid, { timeout: 20_000 }).toBe(null);
    write.release();
    await stopped;
    expect(write.written).toEqual([location.enginePid]);
    expect(existsSync(location.enginePid)).toBe(false);
  });

  it('keeps the pid file of the next engine if the write for the last one is late', async () => {
    const { supervisor, location, runs } = supervise(FOREVER);
    const write = holdNextWrite();
    await supervisor.start();
    await write.begun;
    await running(runs, 1);
    await terminateProcess(processIdentity.parse(supervisor.child), { graceMs: 0 });
    await running(runs, 2);
    await delay(200);
    write.release();
    await expect.poll(() => write.written, { timeout: 20_000 }).toHaveLength(1);
    await expect
      .poll(() => readPidFile(location.enginePid), { timeout: 20_000 })
      .toMatchObject({ pid: supervisor.pid });
  });

  it('starts an engine that ended no sooner than its disk answers', async () => {
    let answers = false;
    const { supervisor, runs } = supervise('exit 1', () => answers);
    await supervisor.start();
    await running(runs, 1);
    await new Promise((done) => setTimeout(done, 1_200));
    expect([supervisor.process, runs()]).toEqual(['backing-off', 1]);
    answers = true;
    await running(runs, 2);
  });

  it('leaves no process, no pid and no pid file after a stop', async () => {
    const { supervisor, location, runs } = supervise(FOREVER);
    await supervisor.start();
    await running(runs, 1);
    const { pid } = supervisor;
    await supervisor.stop();
    expect([supervisor.process, supervisor.pid, supervisor.startedWith]).toEqual(['stopped', null, null]);
    expect(existsSync(location.enginePid)).toBe(false);
    expect(() => process.kill(pid ?? 0, 0)).toThrow('ESRCH');
  });

  it('restarts an engine that ended by itself, and reports why it ended', async () => {
    const { supervisor, runs } = supervise('echo "Error initializing storage" >&2; exit 1');
    await supervisor.start();
    await running(runs, 2);
    expect(supervisor.restarts).toBe(1);
    expect(supervisor.lastError).toBe('Error initializing storage');
  });

  it('does not restart an engine that was stopped during the back-off', async () => {
    const { supervisor, runs } = supervise('exit 1');
    await supervisor.start();
    await until('the back-off', async () =>
      supervisor.process === 'backing-off' ? true : { not: supervisor.process },
    );
    await supervisor.stop();
    expect(supervisor.process).toBe('stopped');
    await supervisor.start();
    await supervisor.stop();
    expect(runs()).toBeLessThanOrEqual(2);
  });

  it('survives a binary that cannot be executed', async () => {
    const { supervisor, location } = supervise(FOREVER);
    chmodSync(join(location.root, 'engine'), 0o644);
    await supervisor.start();
    await until('the back-off', async () =>
      supervisor.process === 'backing-off' ? true : { not: supervisor.process },
    );
  });

  it('gives the engine a minimal environment, without the variables of the agent', async () => {
    process.env['QUORATE_CANARY'] = 'hvs.canary';
    onTestFinished(() => {
      delete process.env['QUORATE_CANARY'];
    });
    const { supervisor, location, runs } = supervise(`env > environment; echo run >> runs; ${FOREVER}`);
    await supervisor.start();
    await running(runs, 2);
    expect(readFileSync(join(location.root, 'environment'), 'utf8')).not.toContain('canary');
  });
});

describe('the plugin of an engine', () => {
  const WITH_PLUGIN = `'${process.execPath}' -e 'setTimeout(() => {}, 60_000)' /image/plugins/kms & echo $! > plugin; echo run >> runs; ${FOREVER}`;
  const pluginIn = async (root: string) =>
    processIdentity.parse(await identityOf(Number(readFileSync(join(root, 'plugin'), 'utf8'))));

  it('ends when the engine is killed', async () => {
    const { supervisor, location, runs } = supervise(WITH_PLUGIN);
    await supervisor.start();
    await running(runs, 2);
    const plugin = await pluginIn(location.root);
    await supervisor.restartAtOnce();
    await expect.poll(() => isAlive(plugin), { timeout: 20_000 }).toBe(false);
  });

  it('is ended by the next agent, if agent and engine were both killed', async () => {
    const { supervisor, location, runs } = supervise(WITH_PLUGIN);
    const { root: cwd, engineLog, enginePid: pidFile } = location;
    const files = { cwd, pidFile, stdoutFile: engineLog, stderrFile: engineLog };
    const engine = await spawnDetached({ ...files, command: join(cwd, 'engine'), args: [], env: {} });
    await running(runs, 2);
    await terminateProcess(engine, { graceMs: 0 });
    const plugin = await pluginIn(cwd);
    await expect.poll(() => os.processesEndingWith('/plugins/kms'), { timeout: 20_000 }).toContain(plugin.pid);
    await supervisor.stop();
    expect(await isAlive(plugin)).toBe(false);
  });
});
