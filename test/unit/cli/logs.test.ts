import { appendFileSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { logsCommand } from '../../../src/cli/logs.js';
import { supportCommand } from '../../../src/cli/support.js';
import { noteRefusal, openEnvironment } from '../../../src/environment/index.js';
import { followLogs } from '../../../src/operations/logs/logs.js';
import { call } from '../../support/cli/called.js';
import { deployedProject, emptyProject } from '../../support/cli/project.js';
import { filesInArchive } from '../../support/cli/support-archive.js';
import { checkout } from '../../support/drivers/checkout.js';

/** A lab whose agents are processes that do not know the command for logs. */
async function lab() {
  const { root, driver, spec } = await checkout();
  const create = async (slot: string) => {
    const { id, home } = await driver.create(await spec(slot));
    await driver.claim(id);
    const write = (text: string) => appendFileSync(join(home, 'logs/engine.log'), `${text}\n`);
    write(`first of ${slot}\nlast of ${slot}`);
    writeFileSync(join(home, 'logs/audit.log'), 'audited\n');
    return { id, home, write };
  };
  return { dir: dirname(root), driver, create };
}

describe('quorate logs', () => {
  test('shows the platform’s logs of an agent that sends none and of a node that is off, and says so', async () => {
    const { dir, driver, create } = await lab();
    const [a, b] = [await create('a'), await create('b')];
    await driver.cutPower(b.id);
    const { exitCode, stdout, stderr } = await call(logsCommand, dir, ['lab', '-n', '1']);
    expect(exitCode).toBe(0);
    expect(stdout.trim().split('\n').sort()).toEqual([
      `${a.id} agent   agent answers`,
      `${a.id} engine  last of a`,
      `${b.id} agent   agent answers`,
      `${b.id} engine  last of b`,
    ]);
    expect(stderr).toContain(`${a.id}: its agent sent no logs`);
    expect(stderr).toContain(`${b.id}: its agent sent no logs`);

    for (const node of ['b', b.id]) {
      const lines = (await call(logsCommand, dir, ['lab', node, '--json'])).stdout.trim().split('\n');
      expect(lines.map((line) => JSON.parse(line))).toMatchObject(
        ['agent answers', 'first of b', 'last of b'].map((text) => ({ node: b.id, time: null, text })),
      );
    }

    for (const name of ['agent', 'engine']) writeFileSync(join(b.home, `logs/${name}.log`), '');
    expect(await call(logsCommand, dir, ['lab'])).toMatchObject({
      exitCode: 1,
      stdout: expect.stringContaining('last of a'),
    });
  });

  test('names the nodes when there is no such node, and rejects other bad input', async () => {
    const { dir, create } = await lab();
    const { id } = await create('a');
    const failure = (text: string) => ({ exitCode: 1, stdout: '', stderr: expect.stringMatching(text) });
    expect(await call(logsCommand, dir, ['lab', 'z'])).toEqual(failure(`QRT-NO-MACHINE.*\n.*${id}`));
    expect(await call(logsCommand, dir, ['other', id])).toEqual(failure('QRT-NOT-DEPLOYED'));
    await expect(call(logsCommand, dir, ['lab', '-n', '1e3'])).rejects.toThrow('from 0 to 5000');
  });

  test('follows new lines and new nodes, and gives each notice once', { timeout: 60_000 }, async () => {
    const { dir, create } = await lab();
    const a = await create('a');
    const [lines, notices, stop] = [[] as string[], [] as string[], new AbortController()];
    const following = followLogs(openEnvironment(dir, 'lab'), {
      lines: 1,
      signal: stop.signal,
      onLine: ({ source, text }) => source === 'engine' && lines.push(text),
      onNotice: (text) => notices.push(text),
    });
    try {
      await expect.poll(() => lines, { timeout: 10_000 }).toEqual(['last of a']);
      a.write('later');
      (await create('b')).write('new node');
      await expect.poll(() => lines, { timeout: 30_000 }).toEqual(expect.arrayContaining(['later', 'new node']));
    } finally {
      stop.abort();
      await following;
    }
    expect(new Set(lines).size).toBe(lines.length);
    expect(notices.filter((text) => text.includes('its agent sent no logs'))).toHaveLength(2);
  });
});

describe('quorate support', () => {
  async function archived(dir: string, name: string) {
    const { exitCode, stdout, stderr } = await call(supportCommand, dir, [name, '--json']);
    expect(exitCode, stderr).toBe(0);
    const { archive, files: listed } = JSON.parse(stdout);
    const files = await filesInArchive(archive);
    expect([...files.keys()]).toEqual(listed);
    expect(statSync(archive).mode & 0o777).toBe(0o600);
    return files;
  }

  test('has the masked logs and the error of a first deploy that failed', async () => {
    const { dir, create } = await lab();
    const { id, write } = await create('a');
    const token = `hvs.${'a1'.repeat(12)}`;
    write(`leaked ${token}`);
    noteRefusal(openEnvironment(dir, 'lab').paths, 'deploy', `failed with ${token}`);
    const files = await archived(dir, 'lab');
    expect(files.get(`logs/${id}.log`)).toContain('leaked (masked)');
    expect(JSON.parse(files.get('last-failure.json') ?? '').reason).toBe('failed with (masked)');
    expect([...files.values()].join()).not.toMatch(/hvs\.|audited/);
  });

  test('leaves out the parts of the spec in which a user could have put a credential', async () => {
    const { dir } = await deployedProject({
      hook: { command: ['check', 'canary'], timeout: 1 },
      engine_options: { configuration: 'pin = "canary"' },
      policies: { app: '# canary' },
    });
    const files = await archived(dir, 'test');
    expect(JSON.parse(files.get('spec.json') ?? '')).toMatchObject({ environment: 'test', hook: '(omitted)' });
    expect([...files.values()].join()).not.toContain('canary');
  });

  test('says what is missing when the store is damaged', async () => {
    const { dir, environment } = await deployedProject();
    await environment.store.put('cluster/spec', Buffer.from('{'));
    const files = await archived(dir, 'test');
    expect([...files.keys()]).toEqual(['missing.txt', 'versions.json']);
    expect(files.get('missing.txt')).toMatch(/^spec\.json: .*cluster\/spec/m);
  });

  test('overwrites nothing, and writes nothing for an unknown environment', async () => {
    const { dir } = await deployedProject();
    const failure = (code: string) => ({ exitCode: 1, stdout: '', stderr: expect.stringContaining(code) });
    for (const out of ['cdktf.json', 'no/such.tar.gz'])
      expect(await call(supportCommand, dir, ['test', '--out', out])).toEqual(failure('QRT-SUPPORT-FILE'));
    expect(readFileSync(join(dir, 'cdktf.json'), 'utf8')).toBe('{}');
    expect(await call(supportCommand, await emptyProject(), ['test'])).toEqual(failure('QRT-NOT-DEPLOYED'));
  });
});
