import { PassThrough, Readable } from 'node:stream';
import { split } from 'shamir-secret-sharing';
import { expect, test } from 'vitest';
import { readSnapshotShares } from '../../../../src/cli/unseal/snapshot-shares.js';
import { MasterKey } from '../../../../src/custody/index.js';

const key = new MasterKey();
const sharesOf = async (of: MasterKey) =>
  (await split(of.bytes(), 5, 3)).map((share) => Buffer.from(share).toString('hex'));
const [seal, formerSeal, recovery] = await Promise.all([sharesOf(key), sharesOf(key), sharesOf(new MasterKey())]);
const wanted = (isInStore = false) => ({ threshold: 3, peers: { fingerprint: key.fingerprint, isInStore } });
const piped = (text: string) => ({ stdin: Readable.from([text]), ask: () => undefined });

/** A terminal at which somebody answers each question with the next line. */
function typed(lines: readonly string[]) {
  const stdin = Object.assign(new PassThrough(), { isTTY: true });
  const left = [...lines];
  const ask = (question: string) => {
    if (question.includes('not shown')) setImmediate(() => stdin.write(`${left.shift()}\r`));
  };
  return { stdin, ask };
}

test.each([
  ['seal shares first', [...seal.slice(0, 3), ...recovery.slice(0, 3)].join('\n')],
  ['all shares, recovery shares first', [...recovery, ...seal].join('\n')],
  ['holder by holder', seal.flatMap((share, index) => [share, recovery[index]]).join('\n')],
  ['a file from Windows', `\uFEFF${[...seal, '', ...recovery].join('\r\n')}\r\n`],
])('a pipe may have %s', async (_, text) => {
  const { master, shares } = await readSnapshotShares(piped(text), wanted());
  expect([master?.fingerprint, shares]).toEqual([key.fingerprint, recovery.slice(0, 3)]);
});

test('the share of a single holder is the key', async () => {
  const text = [...recovery, Buffer.from(key.bytes()).toString('hex')].join('\n');
  expect((await readSnapshotShares(piped(text), wanted())).master?.fingerprint).toBe(key.fingerprint);
});

test.each([
  ['nothing', []],
  ['too few seal shares', [...seal.slice(0, 2), ...recovery]],
  ['a seal share twice', [...seal.slice(0, 2), ...seal.slice(0, 1), ...recovery]],
  ['seal shares of two splits', [...seal.slice(0, 2), ...formerSeal.slice(3), ...recovery]],
])('%s is refused, and the error quotes no share', async (_, lines) => {
  const error = await readSnapshotShares(piped(lines.join('\n')), wanted()).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'QRT-WRONG-SHARE', message: expect.stringContaining(key.fingerprint) });
  expect(String(error)).not.toMatch(/[0-9a-f]{64}/);
});

test('once the store has the key, seal shares are optional', async () => {
  for (const lines of [recovery, [...seal, ...recovery]]) {
    expect((await readSnapshotShares(piped(lines.join('\n')), wanted(true))).shares).toEqual(recovery.slice(0, 3));
  }
});

test('a terminal asks for seal shares until they make the key, also after a wrong one', async () => {
  const lines = [...formerSeal.slice(0, 1), ...seal.slice(0, 3), ...recovery.slice(0, 3)];
  const { master, shares } = await readSnapshotShares(typed(lines), wanted());
  expect([master?.fingerprint, shares]).toEqual([key.fingerprint, recovery.slice(0, 3)]);
});

test('an empty line at a terminal cancels', async () => {
  await expect(readSnapshotShares(typed([...seal.slice(0, 2), '']), wanted())).rejects.toThrow('the shares given (2)');
});
