import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { temporaryDir } from '../../support/lib/helpers.js';
import { HAS_MAC, SimulatedMac } from '../../support/mac.js';

const dir = mkdtempSync(join(tmpdir(), 'quorate-test-'));
const LIB = join(dir, 'lib.cjs');

let mac: SimulatedMac;
beforeAll(async () => {
  mac = await SimulatedMac.start();
  await build({ entryPoints: ['src/lib/index.ts'], bundle: true, platform: 'node', outfile: LIB });
});
afterAll(async () => {
  await mac.stop();
  rmSync(dir, { recursive: true });
});

async function run(...command: string[]): Promise<string> {
  const [program = '', ...args] = [...mac.wrapper, ...command];
  return (await execa(program, args)).stdout;
}

/** Runs the body of a function on the Mac, with `lib` for src/lib, and returns its result. */
async function evaluate(body: string): Promise<unknown> {
  const script = `import lib from '${LIB}'; console.log(JSON.stringify(await (async () => { ${body} })()))`;
  return JSON.parse(await run(process.execPath, '--input-type=module', '-e', script));
}

describe.skipIf(!HAS_MAC)('the simulated Mac', () => {
  test('has an unprivileged user, and nothing of Linux for scripts', async () => {
    const script = `id -u; find() { for f; do test -e $f && echo $f; done; }; find /proc/* /sys/* /dev/shm/*
touch /dev/shm/x 2>/dev/null && echo written; command -v flock setsid unshare ip; echo \${#TMPDIR}`;
    expect(await run('sh', '-c', script)).toBe('501\n49');
  });

  test('has one address, no low ports, short socket paths, and says darwin also to children', async () => {
    const found = await evaluate(`
      const { createServer } = await import('node:net');
      const { execFileSync } = await import('node:child_process');
      const socket = async (length) => {
        const server = createServer();
        return new Promise((done) => server.listen(process.env.TMPDIR.padEnd(length, 's'), () => server.close(done)));
      };
      return [
        await lib.isBindable('127.0.0.1', [8200]), await lib.isBindable('127.0.0.2', [8200]),
        await lib.isBindable('127.0.0.1', [443]),
        ...(await Promise.allSettled([socket(103), socket(104)])).map(({ status }) => status),
        String(execFileSync(process.execPath, ['-p', 'process.platform'], { env: {} })),
      ];`);
    expect(found).toEqual([true, false, false, 'fulfilled', 'rejected', 'darwin\n']);
  });
});

describe.skipIf(!HAS_MAC)('on macOS', () => {
  test('one of several callers starts a process, which is found and ended', async () => {
    const dir = await temporaryDir();
    const found = await evaluate(`
      const log = '${dir}/log', pidFile = '${dir}/pid';
      const args = ['-c', 'sleep 30 & wait', '${dir}/a b'];
      const spec = { command: 'sh', args, cwd: '/', env: lib.minimalEnvironment(), stdoutFile: log, stderrFile: log, pidFile };
      const started = await Promise.all([1, 2, 3, 4].map(() => lib.spawnDetached(spec)));
      const [{ pid }] = started;
      const child = await lib.waitUntil(async () => (await lib.os.childrenOf(pid))[0], { deadlineMs: 10000 });
      const named = () => lib.os.processesEndingWith('${dir}/a b');
      const once = await lib.waitUntil(async () => (await named()).join() === String(pid) || undefined, { deadlineMs: 10000 });
      const reused = await lib.isAlive({ ...started[0], startTime: started[0].startTime - 1 });
      const ended = await lib.terminate(pidFile, { graceMs: 5000 });
      process.kill(child);
      return { pids: new Set(started.map((one) => one.pid)).size, once, reused, ended, alive: await lib.isAlive(started[0]) };`);
    expect(found).toEqual({ pids: 1, once: true, reused: false, ended: 'terminated', alive: false });
  });

  test('a process that writes a file holds its lock, and one that reads it does not', async () => {
    const file = join(await temporaryDir(), 'state');
    writeFileSync(file, '');
    for (const redirection of ['<>', '<']) {
      const [program = '', ...args] = [...mac.wrapper, 'sh', '-c', `exec 3${redirection}${file}; echo; read -r _`];
      const holder = spawn(program, args);
      await once(holder.stdout, 'data');
      const found = await evaluate(`return lib.os.lockHolderOf('${file}')`).finally(() => holder.stdin.end());
      expect(found).toBe(redirection === '<>' ? holder.pid : null);
      await once(holder, 'exit');
    }
  });

  test("the longest name of a load balancer's socket fits", async () => {
    const path = await evaluate(`return lib.socketPath('balancer-${'e'.repeat(31)}-12345678')`);
    expect(path).toMatch(/^\/tmp\/quorate-501\//);
  });
});
