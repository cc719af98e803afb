import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { storeCommand } from '../../../../src/cli/store.js';
import { readSpec } from '../../../../src/cluster/index.js';
import { openEnvironment } from '../../../../src/environment/index.js';
import { readRecovery } from '../../../../src/operations/backup/recovery.js';
import { HAS_ROOT_SSHD, Workstation } from '../../../support/channel/workstation.js';
import { call } from '../../../support/cli/called.js';
import { projectWith } from '../../../support/cli/project.js';
import { initialize } from '../../../support/cli/recoverable.js';
import { serverDirectory, storeServer } from '../../../support/state/store-server.js';

const stackOf = (recipients: readonly string[]) => ({
  terraform: { backend: { http: {} } },
  resource: { quorate_cluster: { cluster: { custody: { recipients } } } },
});

async function move(dir: string): Promise<string> {
  await storeServer(await Workstation.create(), 'ops');
  const { exitCode, stderr } = await call(storeCommand, dir, [
    'move',
    'prod',
    '--ssh',
    `ops:${await serverDirectory()}`,
  ]);
  expect(exitCode, stderr).toBe(0);
  return stderr;
}

async function risksIn(project: string) {
  const environment = openEnvironment(project, 'prod');
  const spec = await readSpec(environment.store);
  const recovery = spec && (await readRecovery(environment, spec, undefined, { HOME: project }));
  return recovery?.risks.map(({ id }) => id).filter((id) => /local|holder/.test(id));
}

describe.runIf(HAS_ROOT_SSHD)('store move', () => {
  test.each([
    [['a1'], ['single-holder']],
    [['a1', 'b2', 'c3'], []],
  ])('with the holders %j reports %j, as every clone does afterwards', async (holders, expected) => {
    // The stack's holders have no shares until a rekey.
    const dir = await projectWith(stackOf(['a1', 'b2', 'c3']));
    const environment = openEnvironment(dir, 'prod');
    await environment.signer.prepare();
    await initialize(environment, holders);
    expect(await risksIn(dir)).toEqual(['local-store', ...expected]);
    expect((await move(dir)).includes('prod has only one share holder')).toBe(expected.length > 0);
    const clone = await projectWith({}, JSON.parse(readFileSync(join(dir, 'cdktf.json'), 'utf8')).context);
    for (const project of [dir, clone]) expect(await risksIn(project)).toEqual(expected);
  });

  test("reports the stack's only holder before the first deploy", async () => {
    expect(await move(await projectWith(stackOf(['a1'])))).toMatch(/only one share holder.*before the first deploy/);
  });
});
