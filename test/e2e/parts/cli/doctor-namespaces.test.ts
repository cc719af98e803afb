import path from 'node:path';
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import { CHECKOUT } from '../../../support/package/project.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

/** The findings of `quorate doctor` for a uid without an entry in /etc/passwd, after this shell text has run. */
async function findings(before: string): Promise<Record<string, unknown>> {
  const user = ['--user', '--map-user=54321', '--map-group=54321', '--keep-caps'];
  const doctor = [process.execPath, path.join(CHECKOUT, 'bin/quorate.mjs'), 'doctor', '--json'];
  const words = [...user, 'sh', '-ec', `${before}; exec "$@"`, 'sh', ...doctor];
  const { stdout } = await execa('unshare', words, { cwd: await temporaryDir() });
  return Object.fromEntries(JSON.parse(stdout).checks.map((one: { check: string }) => [one.check, one]));
}

// Other users may be denied the user namespace in which these tests run.
describe.runIf(process.getuid?.() === 0)('the doctor of a user without an account', () => {
  test('finds a runtime directory, and creates a sandbox', async () => {
    expect(await findings(':')).toMatchObject({ 'runtime directory': { result: 'ok' }, sandbox: { result: 'ok' } });
  });

  test('names the kernel setting that denies the sandbox', async () => {
    expect(await findings('echo 0 > /proc/sys/user/max_user_namespaces')).toMatchObject({
      sandbox: { result: 'warn', fix: expect.stringContaining('sysctl -w user.max_user_namespaces=1024') },
    });
  });
});
