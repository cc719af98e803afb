import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { openEnvironment } from '../../../src/environment/index.js';
import { identitiesOf, isAlive, type ProcessIdentity } from '../../../src/lib/index.js';
import { readLatestOperation, WHOLE } from '../../../src/state/index.js';
import { Lab } from '../../support/labs/lab.js';

const variables = { QUORATE_LAB_SEAL: 'static', QUORATE_LAB_ENGINE: 'openbao@2.7.2', QUORATE_APPROVED_BY: 'ticket 7' };
const lab = Lab.create({ label: 'handed', variables });
const DEPLOY = ['deploy', lab.environment, '--auto-approve'];
afterAll(() => lab.remove());

function childrenOf(pid: number, name: string): Promise<ProcessIdentity[]> {
  const pids = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);
  return identitiesOf(pids.filter((one) => readFileSync(`/proc/${one}/cmdline`, 'utf8').includes(name)));
}

/** A deploy at the first step of its convergence, of which its provider has told it. */
async function converging() {
  let reached = () => {};
  const stepped = new Promise<void>((resolve) => {
    reached = resolve;
  });
  const onLine = (line: string) => /^ {2}\w[\w -]+ [abc]-\w{8}\b[^:]*: /.test(line) && reached();
  const command = lab.start(process.execPath, ['bin/quorate.mjs', ...DEPLOY], { onLine });
  await Promise.race([stepped, command.ended.then(({ text }) => Promise.reject(new Error(text)))]);
  const [[provider], [terraform]] = [
    await childrenOf(command.pid, 'provider.mjs'),
    await childrenOf(command.pid, '\0apply\0'),
  ];
  if (!provider || !terraform) throw new Error('the command has not started both the provider and the apply');
  return { command, provider, terraform };
}

async function operation() {
  const entries = await readLatestOperation(openEnvironment(lab.dir, lab.environment).store);
  return entries.map(({ entry }) => entry).filter(({ step }) => step === WHOLE);
}

test('Ctrl-C reaches the provider of the command, which closes its journal before the command ends', async () => {
  const { command, provider } = await converging();
  process.kill(command.pid, 'SIGINT');
  expect((await command.ended).exitCode).toBe(1);
  expect(await isAlive(provider)).toBe(false);
  expect(await operation()).toMatchObject([{ state: 'started', approved: 'ticket 7' }, { state: 'failed' }]);
});

test('the provider stops its work when Terraform is killed, even while the command stands still', async () => {
  const { command, provider, terraform } = await converging();
  process.kill(command.pid, 'SIGSTOP');
  process.kill(terraform.pid, 'SIGKILL');
  try {
    await expect.poll(async () => await isAlive(provider), { timeout: 60_000 }).toBe(false);
  } finally {
    process.kill(command.pid, 'SIGCONT');
  }
  expect((await command.ended).exitCode).toBe(1);
  expect((await operation()).at(-1)).toMatchObject({ state: 'failed' });
});

test('provider and Terraform finish the apply when the command is killed, and then end', async () => {
  const { command, provider, terraform } = await converging();
  process.kill(command.pid, 'SIGKILL');
  await expect
    .poll(async () => (await isAlive(provider)) || (await isAlive(terraform)), { timeout: 180_000 })
    .toBe(false);
  expect((await operation()).at(-1)).toMatchObject({ state: 'done' });
  expect(JSON.parse((await lab.quorate([...DEPLOY, '--json'])).stdout).result).toBe('nothing');
  expect((await lab.status()).voters).toBe(3);
});
