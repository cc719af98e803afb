import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { evidenceCommand } from '../../../src/cli/evidence.js';
import type { Environment } from '../../../src/environment/index.js';
import { keepLosses } from '../../../src/operations/heal/losses.js';
import { operate } from '../../../src/operations/job/operate.js';
import { call } from '../../support/cli/called.js';
import { deployedProject, emptyProject } from '../../support/cli/project.js';

const YEAR = new Date().getUTCFullYear();
const TOKEN = `hvs.${'x'.repeat(24)}`;
const never = new AbortController().signal;

/** A project with a deploy that failed, with a token in its error, and a lost machine. */
async function project(): Promise<{ readonly dir: string; readonly environment: Environment }> {
  const deployed = await deployedProject();
  const fail = async () => Promise.reject(new Error(`the <engine> did not take ${TOKEN}`));
  await operate(deployed.environment, 'deploy', never, fail).catch(() => undefined);
  await keepLosses(deployed.environment.store, { 'a-1': `${YEAR}-01-02T03:04:05.000Z` }, `${YEAR}-01-02T03:14:05.000Z`);
  return deployed;
}

/** Verifies a file as the guide says. */
function verify(dir: string, file: string) {
  const script = `openssl verify -no_check_time -CAfile authority.pem signer.pem &&
    openssl x509 -in signer.pem -noout -pubkey > signer.pub &&
    openssl dgst -sha256 -verify signer.pub -signature ${file}.sig ${file}`;
  return execa('sh', ['-c', script], { cwd: dir, reject: false, all: true });
}

test('writes a page and its data, which openssl verifies until a letter is changed', async () => {
  const { dir } = await project();
  const { exitCode, stderr } = await call(evidenceCommand, dir, ['test', '--year', `${YEAR}`, '--out', 'audit']);
  expect(exitCode, stderr).toBe(0);
  const audit = join(dir, 'audit');
  for (const file of [`evidence-test-${YEAR}.html`, `evidence-test-${YEAR}.json`]) {
    const good = await verify(audit, file);
    expect(good.exitCode, good.all).toBe(0);
    writeFileSync(join(audit, file), readFileSync(join(audit, file), 'utf8').replace('deploy', 'Deploy'));
    expect((await verify(audit, file)).exitCode).not.toBe(0);
  }
});

test('has no secret in data or page, and no markup of others in the page', async () => {
  const { dir } = await project();
  const { stdout } = await call(evidenceCommand, dir, ['test', '--year', `${YEAR}`, '--out', '.', '--json']);
  const data = JSON.parse(stdout);
  expect(data.deploys).toMatchObject([{ outcome: 'failed', failure: 'the <engine> did not take (masked)' }]);
  expect(data.losses).toMatchObject([{ machine: 'a-1', lasted_ms: 600_000 }]);
  const page = readFileSync(join(dir, `evidence-test-${YEAR}.html`), 'utf8');
  expect(page).toContain('10 min');
  expect(page).toContain('the &#60;engine&#62; did not take (masked)');
  expect(page).not.toMatch(/<script|https?:|src=/);
});

test('refuses an environment without a record, and a directory that it cannot make', async () => {
  const missing = await call(evidenceCommand, await emptyProject(), ['test', '--year', '2026']);
  expect(missing).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('QRT-NOT-DEPLOYED') });
  const { dir } = await project();
  writeFileSync(join(dir, 'taken'), '');
  const refused = await call(evidenceCommand, dir, ['test', '--year', '2026', '--out', 'taken']);
  expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('QRT-EVIDENCE-FOLDER') });
});
