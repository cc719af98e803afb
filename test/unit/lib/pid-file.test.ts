import { readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { identityOf, readLivePid, writePidFile } from '../../../src/lib/index.js';
import { readPidFile } from '../../../src/lib/pid-file.js';
import { temporaryDir } from '../../support/lib/helpers.js';

test('a pid file gives back the process that it was written for', async () => {
  const path = join(await temporaryDir(), 'agent.pid');
  await writePidFile(path);
  expect(await readLivePid(path)).toEqual(await identityOf());
  expect((await stat(path)).mode & 0o777).toBe(0o600);
});

test('a pid file leaves no draft beside it', async () => {
  const dir = await temporaryDir();
  await writePidFile(join(dir, 'agent.pid'));
  expect(await readdir(dir)).toEqual(['agent.pid']);
});

test('a missing, empty or damaged pid file names no process', async () => {
  const dir = await temporaryDir();
  expect(await readPidFile(join(dir, 'missing.pid'))).toBeNull();
  for (const content of ['', '{"pid":', '{"pid":0,"startTime":1,"bootId":"x"}', '12']) {
    const path = join(dir, 'damaged.pid');
    await writeFile(path, content);
    expect(await readPidFile(path), content).toBeNull();
  }
});

test('a process that got the pid later is not the one that the file names', async () => {
  const path = join(await temporaryDir(), 'agent.pid');
  const identity = await writePidFile(path);
  await writeFile(path, JSON.stringify({ ...identity, startTime: identity.startTime - 1 }));
  expect(await readPidFile(path)).not.toBeNull();
  expect(await readLivePid(path)).toBeNull();
});

test('no pid file is written for a process that does not run', async () => {
  const dir = await temporaryDir();
  await expect(writePidFile(join(dir, 'agent.pid'), 2 ** 30)).rejects.toThrow(/no process 1073741824 is running/);
  expect(await readdir(dir)).toEqual([]);
});
