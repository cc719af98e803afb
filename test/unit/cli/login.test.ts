import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { newPasswords } from '../../../src/cli/login/passwords.js';
import { loginCommand } from '../../../src/cli/login.js';
import { administratorNames } from '../../../src/schema/index.js';
import { emptyProject } from '../../support/cli/project.js';

test.each([
  ['password=hunter2', 'other users can see arguments'],
  ['hunter2', 'expected KEY=VALUE'],
  ['--bootstrap alice,Bob', '"Bob" is not a user name'],
  ['--set-password ../root', 'is not a user name'],
  ['--bootstrap alice -method=oidc', 'cannot be used with'],
])('login prod %s is a usage error that repeats no secret', async (words, reason) => {
  const command = loginCommand()
    .exitOverride()
    .configureOutput({ writeErr: () => undefined });
  const message = await command.parseAsync(['prod', ...words.split(' ')], { from: 'user' }).catch(String);
  expect(message).toContain(reason);
  expect(message).not.toContain('hunter2');
});

test('a file from Windows gives each user the password on their line, or the error names the line', async () => {
  const cwd = await emptyProject();
  writeFileSync(join(cwd, 'passwords'), '\uFEFF with spaces ä \r\nthe second one\r\nshort\r\n', 'utf16le');
  const read = (...users: string[]) => newPasswords({ cwd }, users, '@passwords');
  expect(Object.fromEntries(await read('a', 'b'))).toEqual({ a: ' with spaces ä ', b: 'the second one' });
  await expect(read('a', 'b', 'c')).rejects.toMatchObject({ code: 'QRT-PASSWORD', fix: 'Put it on line 3.' });
});

test('the list of administrators may have comments and empty lines', () => {
  expect(administratorNames('# team\r\nalice # on call\r\n\r\n bob\r\n#carol')).toEqual(['alice', 'bob']);
});
