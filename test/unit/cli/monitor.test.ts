import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { monitorCommand } from '../../../src/cli/monitor.js';
import { call } from '../../support/cli/called.js';
import { deployedProject, emptyProject } from '../../support/cli/project.js';

test('writes the files and says what comes next', async () => {
  const { dir } = await deployedProject();
  const { exitCode, stdout, stderr } = await call(monitorCommand, dir, ['test', '--out', 'watch/test']);
  expect({ exitCode, stdout }, stderr).toEqual({
    exitCode: 0,
    stdout: 'wrote prometheus.yml, rules.yml, runbook.md, dashboard.json, ca.pem, targets.json to watch/test\n',
  });
  expect(stderr).toContain('prometheus --config.file=watch/test/prometheus.yml');
});

async function annotationsIn(dir: string): Promise<{ alert: string; runbook_url: string; description: string }[]> {
  const [{ rules }] = parse(await readFile(join(dir, 'rules.yml'), 'utf8')).groups;
  return rules.flatMap(({ alert, annotations }: { alert?: string; annotations: object }) =>
    alert ? { alert, ...annotations } : [],
  );
}

test('every alert names a command, and links to its own section of a page that is written with it', async () => {
  const { dir } = await deployedProject();
  await call(monitorCommand, dir, ['test', '--out', 'watch']);
  const page = await readFile(join(dir, 'watch/runbook.md'), 'utf8');
  const annotations = await annotationsIn(join(dir, 'watch'));
  expect(annotations.length).toBeGreaterThan(30);
  for (const { alert, runbook_url, description } of annotations) {
    expect(description).toMatch(/`npx quorate [a-z ]+ test\b/);
    expect(runbook_url).toBe(`watch/runbook.md#${alert.toLowerCase()}`);
    expect(page).toContain(`\n## ${alert}\n`);
  }
});

test('alerts link to where people read the manual', async () => {
  const { dir } = await deployedProject();
  await call(monitorCommand, dir, ['test', '--out', '.', '--manual', 'https://git.example.com/docs/']);
  const links = (await annotationsIn(dir)).map(({ runbook_url }) => runbook_url);
  expect(links).toContain('https://git.example.com/docs/reference/alerts.md#quoratenoleader');
});

test('refuses a directory that it cannot make, and an environment that was not deployed', async () => {
  const { dir } = await deployedProject();
  await writeFile(join(dir, 'taken'), '');
  const refused = await call(monitorCommand, dir, ['test', '--out', 'taken']);
  expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('QRT-MONITORING-FOLDER') });
  const missing = await call(monitorCommand, await emptyProject(), ['test', '--out', 'watch']);
  expect(missing).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('QRT-NOT-DEPLOYED') });
});
