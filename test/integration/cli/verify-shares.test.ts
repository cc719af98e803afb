import { randomBytes } from 'node:crypto';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { split } from 'shamir-secret-sharing';
import { beforeAll, describe, expect, test } from 'vitest';
import { keysCommand } from '../../../src/cli/keys.js';
import { MasterKey } from '../../../src/custody/index.js';
import { call } from '../../support/cli/called.js';
import { HAS_VAULT } from '../../support/engine/test-engine.js';
import { sealedSnapshot } from '../../support/snapshots/sealed.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const host = '127.64.243.11';
const OPENBAO = { name: 'openbao', version: '2.7.2' } as const;
const VAULT = { name: 'vault', version: '1.21.4' } as const;
const ENGINES = [OPENBAO, ...(HAS_VAULT ? [VAULT] : [])];
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
const altered = (share = '') => `${share.startsWith('0') ? '1' : '0'}${share.slice(1)}`;
const refused = (why: string) => ({
  exitCode: 1,
  stdout: '',
  stderr: expect.stringMatching(new RegExp(`${why}.*restart no node`, 's')),
});

/** Runs the command in a directory that has only the snapshot. It must write nothing there, and print no share. */
async function verify(archive: Buffer, shares: readonly string[], ...args: string[]) {
  const dir = await temporaryDir();
  writeFileSync(join(dir, 'a.snap'), archive);
  const input = {
    stdin: Readable.from([Buffer.from(`\uFEFF${shares.join('\r\n')}`, 'utf16le')]),
    ask: () => undefined,
  };
  const called = await call((io) => keysCommand(io, input), dir, ['verify', '--snapshot', 'a.snap', ...args]);
  expect(readdirSync(dir)).toEqual(['a.snap']);
  for (const share of shares) expect(called.stdout + called.stderr).not.toContain(share);
  return called;
}

describe.each(ENGINES)('$name $version', (engine) => {
  describe('with the peer seal', () => {
    let archive: Buffer;
    let shares: readonly string[];
    let seal: readonly string[];
    beforeAll(async () => {
      const master = new MasterKey();
      seal = (await split(master.bytes(), 3, 2)).map(hex);
      ({ archive, shares } = await sealedSnapshot({ engine, host, key: master.keyOf(7), shares: 3 }));
    });

    test('a threshold of both kinds opens a snapshot, in any order, also if the store is lost', async () => {
      const { stdout } = await verify(archive, [...shares.slice(1), ...seal].toSorted(), '--json');
      expect(JSON.parse(stdout)).toMatchObject({ proven: true, seal: 'peers', shares: 2, seal_shares: 3 });
      expect(await verify(archive, [...seal.slice(1), ...shares], 'prod')).toMatchObject({
        exitCode: 0,
        stderr: expect.stringContaining('not recorded'),
      });
    });

    test('missing, repeated and altered shares fail, and the error says of which kind they are', async () => {
      const [[one = '', two = '', three], [first = '', second]] = [shares, seal];
      for (const [given, why] of [
        [[], 'no decrypted share'],
        [shares, 'too few of them are seal shares'],
        [[first, altered(second), ...shares], 'too few of them are seal shares'],
        [[...seal, one, one], 'only 1 of the 2 recovery shares'],
        [[...seal, one, altered(two)], 'the seal shares are right, but the recovery shares do not open it'],
        [[...seal, altered(three), one, two], 'not number 4 of the 6'],
      ] as const)
        expect(await verify(archive, given)).toEqual(refused(why));
    });

    test('a truncated snapshot fails with the right shares', async () => {
      expect(await verify(archive.subarray(0, -200), [...seal, ...shares])).toEqual(refused('QRT-SNAPSHOT-BROKEN'));
    });

    test('a terminal asks for one kind after the other', async () => {
      const dir = await temporaryDir();
      writeFileSync(join(dir, 'a.snap'), archive);
      const stdin = Object.assign(new PassThrough(), { isTTY: true });
      const left = [...seal.slice(1), ...shares.slice(1)];
      const ask = (question: string) =>
        question.includes('not shown') && setImmediate(() => stdin.write(`${left.shift()}\n`));
      const called = await call((io) => keysCommand(io, { stdin, ask }), dir, ['verify', '--snapshot', 'a.snap']);
      expect(called.stdout).toContain('verified: the seal shares (2) and recovery shares (2) open a.snap');
    });
  });

  test('unseal shares open a snapshot with the Shamir seal', async () => {
    const { archive, shares } = await sealedSnapshot({ engine, host, shares: 3 });
    expect(await verify(archive, shares.slice(1))).toMatchObject({ exitCode: 0 });
    expect(await verify(archive, [altered(shares[0]), ...shares.slice(2)])).toEqual(refused('do not open it'));
  });
});

test('a single holder needs both shares', async () => {
  const master = new MasterKey();
  const { archive, shares } = await sealedSnapshot({ engine: OPENBAO, host, key: master.keyOf(1), shares: 1 });
  expect(await verify(archive, [...shares, hex(master.bytes())])).toMatchObject({ exitCode: 0 });
  expect(await verify(archive, [altered(shares[0]), hex(master.bytes())])).toEqual(refused('do not open it'));
});

const newKey = () => ({ id: '1', key: randomBytes(32).toString('base64') });

test('a static seal needs its key file', async () => {
  const [key, file] = [newKey(), join(await temporaryDir(), 'seal')];
  const { archive, shares } = await sealedSnapshot({ engine: OPENBAO, host, key, shares: 3 });
  expect(await verify(archive, shares)).toEqual(refused('--seal-key'));
  writeFileSync(file, JSON.stringify({ keys: [newKey()] }));
  expect(await verify(archive, shares, '--seal-key', file)).toEqual(refused('the seal key does not decrypt'));
  writeFileSync(file, JSON.stringify({ keys: [key] }));
  expect(await verify(archive, shares, '--seal-key', file)).toMatchObject({ exitCode: 0 });
});

test.runIf(HAS_VAULT)('a snapshot that needs a key service is never reported as verified', async () => {
  const { archive, shares } = await sealedSnapshot({ engine: VAULT, host, key: newKey(), shares: 1 });
  expect(await verify(archive, shares)).toEqual(refused('sealed by transit.*quorate rehearse'));
});
