import { randomUUID } from 'node:crypto';
import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { exitsWith, KitHolders } from '../support/labs/kit-holders.js';
import { Lab } from '../support/labs/lab.js';

const timeout = 600_000;
const name = `kits-${randomUUID().slice(0, 6)}`;

describe('recovery kits of three holders, two of whom are needed', { timeout }, () => {
  let lab: Lab;
  let holders: KitHolders;
  let kits: string;
  let restore: string[];
  const run = (code: number, ...args: string[]) => exitsWith(code, lab, args);
  const identity = async () => [
    (await lab.status()).cluster_id,
    await run(0, 'exec', name, '--', 'sh', '-c', 'cat "$VAULT_CACERT"'),
  ];

  beforeAll(async () => {
    lab = Lab.installed(name);
    holders = await KitHolders.create(join(lab.home, 'people'), ['alice', 'bob', 'carol']);
    kits = join(holders.dir, 'kits');
    holders.writeProject(lab, "Engine.openbao('2.7.2')", 'Seal.peers()');
    await lab.deploy();
    await run(0, 'keys', 'export', name, '--to', kits);
    await run(0, 'snapshot', 'take', name);
    const { stdout: file } = await lab.quorate(['snapshot', 'pull', name, 'latest', '--to', holders.dir]);
    restore = ['restore', name, '--yes', '--snapshot', file];
  }, timeout);
  afterAll(() => lab?.remove());

  test('gpg and tar open a kit, which has no key in the clear', () => {
    const script = 'gpg -qd "$1" | tar -xO README.txt kit.json; gpg -qd "$1" | tar -xO share-initial.pgp | gpg -qd';
    const text = holders.withGpg('bob', script, holders.kit(kits, 'bob'));
    expect(text).toMatch(/^Holder: +bob$.*npx quorate restore.*^[0-9a-f]{66}$/ms);
    expect(
      [readFileSync(join(lab.store, 'working/authorities'), 'utf8'), text].map((one) => one.includes('PRIVATE KEY')),
    ).toEqual([true, false]);
  });

  test('the plan verifies them; a restore is refused while the store exists, or a node', async () => {
    const both = [...restore, ...holders.options(kits, 'alice', 'carol')];
    expect(await run(0, ...both, '--plan')).toMatch(/^verified: the kits open .*is not lost: its store/ms);
    const clone = join(lab.dir, 'clone');
    for (const file of ['cdktf.json', 'main.ts', 'holders'])
      cpSync(join(lab.dir, file), join(clone, file), { recursive: true });
    expect(
      await exitsWith(
        1,
        lab,
        both.filter((word) => word !== '--yes'),
        { cwd: clone },
      ),
    ).toMatch(/QRT-STILL-EXISTS: .* there is a node on 127\./);
    expect(existsSync(join(clone, '.quorate', name))).toBe(false);
  });

  test('two holders on different computers restore the same cluster with the same CA, also after an interruption', async () => {
    const before = await identity();
    await run(0, 'down', name, '--force');
    rmSync(lab.store, { recursive: true, force: true });
    const own = [...restore, '--key', holders.key('alice'), '--kit', holders.kit(kits, 'alice')];
    const request = /--reply-to (\S+\.asc)/.exec(await run(1, ...own))?.[1] ?? '';
    const script = 'cd "$1"; HOME=$GNUPGHOME node_modules/.bin/quorate restore "$2" --yes --kit "$3" --reply-to "$4"';
    const reply =
      /\S+\.gpg/.exec(holders.withGpg('bob', script, lab.dir, name, holders.kit(kits, 'bob'), request))?.[0] ?? '';

    const onLine = (line: string) => void (line === 'step 3 of 4: data' && process.kill(first.pid, 'SIGKILL'));
    const first = lab.start('node_modules/.bin/quorate', [...own, reply], { onLine });
    expect((await first.ended).text).toMatch(/Clients keep their CA.*step 3 of 4/s);
    expect((await lab.tryDeploy()).text).toMatch(/QRT-KIT: a restore of .* is not finished/);
    expect(await run(0, ...own, reply)).toMatch(/^restored /m);

    expect(await identity()).toEqual(before);
    expect(await lab.status()).toMatchObject({ healthy: true });
    expect(await run(1, ...own, reply, '--plan')).toContain(`no private key on this workstation opens ${reply}`);
  });

  test('an offboarding adds a CA, and waits for the stack and the clients', async () => {
    const offboard = ['keys', 'offboard', name, 'carol', '--yes', '--clients-ready'];
    expect(await run(0, ...offboard)).toMatch(/Not finished.*Remove the key of carol.*Give all clients/s);
    expect(readFileSync(join(lab.store, 'ca.pem'), 'utf8').match(/BEGIN CERTIFICATE/g)).toHaveLength(2);
    expect(await run(0, 'status', name)).toContain('The keys that carol knows are not all replaced');
  });
});
