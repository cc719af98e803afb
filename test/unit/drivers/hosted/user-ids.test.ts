import { chown, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { type HostShell, ServicesNode } from '../../../../src/drivers/index.js';
import type { IdentityDocument } from '../../../../src/schema/index.js';

const NO_ACCOUNTS = 'groupadd() { false; }; useradd() { false; }';

let varLib: string;
beforeEach(async () => {
  varLib = await mkdtemp(join(tmpdir(), 'user-ids-'));
});
afterEach(() => rm(varLib, { recursive: true }));

// `sh` is dash on Debian and Ubuntu. Only root can give a directory to another user.
describe.runIf(process.getuid?.() === 0).each(['sh', 'bash'])('the user IDs of a new node, under %s', (binary) => {
  const prepare = (id: string, prelude = '') => {
    // Bash reads its start-up files if its input is a socket, which Node.js uses for pipes.
    const run = async (_: string, script: string) =>
      (
        await execa(
          binary,
          ['-euc', `${NO_ACCOUNTS}\n${prelude}\n${script.replaceAll(/\/var\/lib|\/run|\/etc/g, varLib)}`],
          { stdin: 'ignore' },
        )
      ).stdout;
    return new ServicesNode({ run } as HostShell, { environment: 'prod', id }).prepare({} as IdentityDocument);
  };

  test("differ from those of the server's other node, and stay when the call is repeated", async () => {
    expect(await prepare('a-00000001')).toEqual({ agent: 60_800, engine: 60_801 });
    expect(await prepare('a-00000002')).toEqual({ agent: 60_802, engine: 60_803 });
    expect(await prepare('a-00000002')).toEqual({ agent: 60_802, engine: 60_803 });
  });

  test('are not those of a group', async () => {
    const getent = 'getent() { [ "$*" != "group 60800 60801" ] || echo staff:x:60801:; return 2; }';
    expect(await prepare('a-00000001', getent)).toEqual({ agent: 60_802, engine: 60_803 });
  });

  test('are those of its own accounts, and not those of a node whose files were given to root', async () => {
    const getent =
      'getent() { [ "$1 $2" != "passwd 60800" ] || echo "x:x:60800:60800:node quorate-prod-a-00000001:/"; }';
    expect(await prepare('a-00000002', getent)).toEqual({ agent: 60_802, engine: 60_803 });
    expect(await prepare('a-00000001', getent)).toEqual({ agent: 60_800, engine: 60_801 });
  });

  test('are never shared, even if none is free', async () => {
    const home = join(varLib, 'quorate-services/prod-a-00000001/home');
    await mkdir(home, { recursive: true });
    await chown(home, 60_800, 60_800);
    await expect(prepare('a-00000002', 'seq() { echo 60800; }')).rejects.toMatchObject({
      stderr: 'all user IDs from 60800 to 61183 are in use',
    });
  });
});
