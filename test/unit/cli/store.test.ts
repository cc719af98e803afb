import { expect, test } from 'vitest';
import { storeCommand } from '../../../src/cli/store.js';
import { Journal, WHOLE, who } from '../../../src/state/index.js';
import { call } from '../../support/cli/called.js';
import { deployedProject, emptyProject, projectWith } from '../../support/cli/project.js';

async function refused(args: readonly string[]) {
  const { exitCode, stderr } = await call(storeCommand, await emptyProject(), ['move', ...args]);
  expect(exitCode).toBe(1);
  return stderr;
}

test('store move fails if no place is named, and shows an example', async () => {
  expect(await refused(['prod'])).toMatch(/QRT-STORE-PLACE.*\n.*--bucket BUCKET --region REGION/);
  expect(await refused(['prod', '--bucket', 'acme'])).toMatch(/region/);
  expect(await refused(['prod', '--bucket', 'acme', '--region', 'r', '--prefix', 'no-slash'])).toMatch(/prefix/);
  expect(await refused(['prod', '--bucket', 'gs://acme/folder'])).toMatch(/gs:\/\/BUCKET.*\n.*--prefix/);
  expect(await refused(['../prod', '--bucket', 'acme', '--region', 'r'])).toContain('QRT-ENVIRONMENT');
});

test('store move uses the bucket of the Terraform state by default', async () => {
  const s3 = { bucket: 'acme-terraform-state', region: 'eu-west-1' };
  const dir = await projectWith({ terraform: { backend: { s3 } } });
  // An invalid prefix stops the command before it contacts any server.
  const { exitCode, stderr } = await call(storeCommand, dir, ['move', 'prod', '--prefix', 'no-slash']);
  expect({ exitCode, stderr }).toEqual({ exitCode: 1, stderr: expect.stringContaining('at prefix') });
  expect(stderr).not.toMatch(/at (bucket|region)/);
});

test('store move rejects a server that is not HOST:/PATH, before it logs in', async () => {
  for (const given of ['ops', 'ops:relative', 'ssh://ops/srv', '-oProxyCommand=x:/srv', 'ops:/srv\n'])
    expect(await refused(['prod', `--ssh=${given}`])).toContain('QRT-STORE-PLACE');
  expect(await refused(['prod', '--ssh', 'ops:/srv', '--port', 'ssh'])).toMatch(/at port/);
});

test('store log says who did what, and how it ended', async () => {
  const { dir, environment } = await deployedProject();
  for (const [index, [kind, end]] of (
    [
      ['deploy', 'done'],
      ['restore', 'failed'],
      ['remove', null],
    ] as const
  ).entries()) {
    const journal = new Journal(environment.store, { id: `${kind}-1`, kind, token: index + 1 });
    await journal.record({ step: WHOLE, state: 'started' });
    if (end) await journal.record({ step: WHOLE, state: end });
  }
  const { stdout } = await call(storeCommand, dir, ['log', 'test', '--last', '2']);
  expect(
    stdout
      .trim()
      .split('\n')
      .map((line) => line.split(/ +/).slice(1)),
  ).toEqual([
    [who(), 'restore', 'failed'],
    [who(), 'remove', 'interrupted'],
  ]);
});
