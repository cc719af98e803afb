import { chmodSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { inspect } from 'node:util';
import { expect, test } from 'vitest';
import { vouchBy } from '../../../src/environment/external-ca.js';
import { openEnvironment } from '../../../src/environment/index.js';
import { operate } from '../../../src/operations/job/operate.js';
import { readJournal } from '../../../src/state/index.js';
import { emptyProject } from '../../support/cli/project.js';

const SECRETS = ['hunter2', 'MIIEvQIBADANBgkqhkiG9w0', 's3cr3t-of-the-ca', 'correct-horse'];

/** Signs nothing, and prints what scripts print when they are debugged. */
const SCRIPT = `#!/bin/sh
echo "-----BEGIN PRIVATE KEY-----"; echo "${SECRETS[1]}"
set -x
: CA_PASSWORD=${SECRETS[0]}
set +x
echo "login as ci with password ${SECRETS[2]}" >&2
echo "the authority refused passphrase=${SECRETS[3]} of ci" >&2
exit 7
`;

test('a signing command that fails leaves its exit code in error and journal, and none of the secrets it printed', async () => {
  const dir = await emptyProject();
  writeFileSync(path.join(dir, 'sign.sh'), SCRIPT);
  chmodSync(path.join(dir, 'sign.sh'), 0o755);
  writeFileSync(path.join(dir, 'root.pem'), 'a root');
  const environment = openEnvironment(dir, 'lab');
  const vouch = vouchBy(dir, 'lab', { roots: 'root.pem', sign: ['./sign.sh'] });
  const signing = operate(environment, 'deploy', new AbortController().signal, () => vouch('a request'));
  const error: unknown = await signing.catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'QRT-AUTHORITY' });
  const journal = (await readJournal(environment.store)).map(({ entry }) => entry.result).join('\n');
  expect(journal).toContain('it exited with 7: the authority refused passphrase=(masked) of ci');
  // As a developer's console would show it, with all causes.
  const everything = `${inspect(error, { depth: 10 })}\n${journal}`;
  expect(SECRETS.filter((secret) => everything.includes(secret))).toEqual([]);
});
