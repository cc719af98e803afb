import { expect, test } from 'vitest';
import { adoptCommand } from '../../../src/cli/adopt.js';
import { call } from '../../support/cli/called.js';
import { deployedProject } from '../../support/cli/project.js';

const TOKEN = { VAULT_TOKEN: 'hvs.secret' };
const URL = 'https://vault.example.com:8200';

test.each<[string, readonly string[], Readonly<Record<string, string>>, RegExp]>([
  ['two ways at once', ['test', '--join', URL, '--leave'], TOKEN, /one of --in-place, --snapshot FILE, --join URL/],
  ['no environment', ['--take-over'], TOKEN, /expected an environment/],
  ['no token', ['test', '--join', URL, '--ca-file', 'ca.pem'], {}, /VAULT_TOKEN is empty/],
  ['no TLS', ['test', '--join', 'http://vault.example.com:8200'], TOKEN, /a server with TLS/],
  ['no CA certificate', ['test', '--join', URL], TOKEN, /no CA certificate was given/],
  ['a file that does not exist', ['test', '--join', URL, '--ca-file', 'none.pem'], TOKEN, /none\.pem/],
  ['nothing to take over', ['test', '--take-over'], TOKEN, /have not joined an external cluster/],
  ['nothing to leave', ['test', '--leave'], TOKEN, /have not joined an external cluster/],
])('adopt with %s is refused before anything is asked', async (_, args, env, message) => {
  const { dir } = await deployedProject({ standby_of: 'outside' });
  const { exitCode, stderr } = await call(adoptCommand, dir, args, env);
  expect(exitCode).toBe(1);
  expect(stderr).toMatch(/^QRT-ADOPT: /);
  expect(stderr).toMatch(message);
  expect(stderr).not.toContain(TOKEN.VAULT_TOKEN);
});
