import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { decryptMessage } from '../../../src/custody/index.js';
import type { Recovery } from '../../../src/operations/backup/recovery.js';
import { Lab } from '../../support/labs/lab.js';
import { mainOf } from '../../support/labs/main-of.js';
import { engineOf } from '../../support/labs/openbao.js';
import { person } from '../../support/labs/people.js';

test("doctor's fixes close the risks, for one holder and again after a rekey to three", {
  timeout: 1_200_000,
}, async () => {
  const people = await Promise.all(['alice', 'bob', 'carol'].map(person));
  const main = (environment: string, holders = 1) =>
    mainOf([{ environment }], {
      engine: engineOf('openbao'),
      seal: 'Seal.peers()',
      custody: `Custody.pgp({ recipients: ${JSON.stringify(people.slice(0, holders).map(({ armored }) => armored))}, threshold: ${Math.floor(holders / 2) + 1} })`,
    }).replace('    custody:', '    nodes: 1,\n$&');
  const lab = Lab.create({ label: 'risks', main: (name) => main(name) });
  onTestFinished(() => lab.remove());
  const run = async (command: string, args: readonly string[] = [], shares: readonly string[] = []) => {
    const words = [...command.split(' '), lab.environment, ...args, '--json'];
    const { exitCode, stdout, text } = await lab.quorate(words, { input: shares.join('\n') });
    expect(exitCode, text).toBe(0);
    return JSON.parse(stdout);
  };
  const risks = async (command = 'status') => ((await run(command)).recovery as Recovery).risks.map(({ id }) => id);
  const exported = async (...args: string[]) => {
    const files: { file: string; fingerprint: string }[] = await run('keys export', args);
    return await Promise.all(
      files.flatMap(({ file, fingerprint }) =>
        people
          .filter(({ pair }) => pair.fingerprint === fingerprint)
          .map(({ pair }) => decryptMessage(readFileSync(file, 'base64'), pair)),
      ),
    );
  };
  const verify = async (shares: readonly string[]): Promise<string> => {
    await run('snapshot take');
    const { file } = await run('snapshot pull', ['latest', '--to', 'copies']);
    expect(await run('keys verify', ['--snapshot', file], shares)).toMatchObject({ proven: true, recorded: true });
    return file;
  };

  await lab.deploy();
  expect(await risks('doctor')).toEqual([
    'no-snapshot-copy',
    'local-store',
    'single-holder',
    'shares-not-exported',
    'backup-not-verified',
  ]);
  const first = await exported('--to', 'first');
  const old = await verify(first);
  expect(await risks()).toEqual(['local-store', 'single-holder']);

  writeFileSync(path.join(lab.dir, 'stacks', 'main.ts'), main(lab.environment, 3));
  await lab.deploy();
  await run('keys rekey', [], first.slice(0, 1));
  for (const share of (await exported('--new', '--to', 'new')).slice(1)) await run('keys verify', [], [share]);
  expect(await run('keys verify', ['--snapshot', old], first)).toMatchObject({ proven: true, recorded: false });
  expect(await risks()).toEqual(['local-store', 'shares-not-exported', 'kit-outdated', 'backup-not-verified']);
  await verify(await exported('--to', 'second'));
  expect(await risks()).toEqual(['local-store']);
});
