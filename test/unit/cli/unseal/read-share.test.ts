import { PassThrough, Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { eachShare, readShare, readShares } from '../../../../src/cli/unseal/read-share.js';

const HEX = 'ab'.repeat(33);
const BASE64 = Buffer.alloc(33, 7).toString('base64');

const piped = (text: string) => readShare({ stdin: Readable.from([text]), ask: () => undefined });

test.each([HEX, BASE64, HEX.toUpperCase()])('reads a share from a pipe, as engines print it: %s', async (share) => {
  expect(await piped(`${share}\n`)).toBe(share);
  expect(await piped(`  ${share}  \r\nwhat follows is not looked at`)).toBe(share);
  expect(await piped(share)).toBe(share);
});

test.each([
  ['in groups', HEX.replaceAll(/(.{8})/g, '$1 ')],
  ['in lines', HEX.replaceAll(/(.{20})/g, '$1\n')],
  ['in lines of Windows', `${HEX.slice(0, 64)}\r\n${HEX.slice(64)}\r\n`],
  ['after empty lines', `\n\n  ${HEX}\n`],
  ['with a mark before it', `\uFEFF${HEX}\n`],
  ['in UTF-16', Buffer.from(`\uFEFF${HEX}\r\n`, 'utf16le')],
  ['before a signature', `${HEX}\n-- \nAlice\n`],
  ['before another one', `${HEX}\n${'cd'.repeat(33)}\n`],
])('reads a share as people save and paste it: %s', async (_, text) => {
  const chunks = [text.slice(0, 30), text.slice(30)];
  expect(await readShare({ stdin: Readable.from(chunks), ask: () => undefined })).toBe(HEX);
});

test('reads all lines of a pasted share, because the rest would go to the shell', async () => {
  const stdin = new Terminal();
  const answer = readShare({ stdin, ask: () => undefined });
  stdin.write(`${HEX.slice(0, 40)}\r${HEX.slice(40)}\r`);
  expect(await answer).toBe(HEX);
});

test('reads a complete share from a pipe that stays open', async () => {
  const stdin = new PassThrough();
  stdin.write(`${HEX}\n`);
  expect(await readShare({ stdin, ask: () => undefined })).toBe(HEX);
});

test.each([
  ['', 'no share was given'],
  ['\n', 'no share was given'],
  ['not a share', '11 characters of something else'],
  ['abcdef', '6 characters of something else'],
  ['-----BEGIN PGP MESSAGE-----', '27 characters of something else'],
])('refuses input that cannot be a share, without quoting it: %j', async (text, why) => {
  const failure = await piped(text).catch((error: unknown) => error);
  expect(failure).toMatchObject({ code: 'QRT-WRONG-SHARE', message: expect.stringContaining(why) });
  if (text.trim() !== '') expect(String(failure)).not.toContain(text);
});

const OTHER = 'cd'.repeat(33);

async function allOf(stdin: Readable, nextShareMs?: number): Promise<string[]> {
  const shares: string[] = [];
  for await (const share of eachShare({ stdin, ask: () => undefined }, nextShareMs)) shares.push(share);
  return shares;
}

test.each([
  [`${HEX}\n${OTHER}\n${BASE64}\n`, [HEX, OTHER, BASE64]],
  [`\n${HEX}\r\n\r\n${OTHER}`, [HEX, OTHER]],
  [Buffer.from(`\uFEFF${HEX}\r\n${OTHER}\r\n`, 'utf16le'), [HEX, OTHER]],
  [`${HEX}\n-- \nAlice\n`, [HEX]],
  [`${HEX.slice(0, 64)}\n${HEX.slice(64)}\n`, [HEX]],
  [`${HEX.slice(0, 64)}\n`, [HEX.slice(0, 64)]],
])('yields every share of a pipe, and nothing else (%#)', async (text, shares) => {
  expect(await allOf(Readable.from([text.slice(0, 30), text.slice(30, 100), text.slice(100)]))).toEqual(shares);
});

test('yields a share before the next one arrives, and ends if the pipe stays open and silent', async () => {
  const stdin = new PassThrough();
  const shares = eachShare({ stdin, ask: () => undefined }, 50);
  for (const share of [HEX, OTHER]) {
    stdin.write(`${share}\n`);
    expect((await shares.next()).value).toBe(share);
  }
  expect((await shares.next()).done).toBe(true);
});

test.each(['', `no share\n${HEX}\n`])('refuses a pipe that does not begin with a share (%#)', async (text) => {
  await expect(allOf(Readable.from([text]))).rejects.toMatchObject({ code: 'QRT-WRONG-SHARE' });
});

test('an endless stream is not read to its end', async () => {
  const endless = new Readable({ read: () => endless.push('x'.repeat(1000)) });
  await expect(readShare({ stdin: endless, ask: () => undefined })).rejects.toMatchObject({ code: 'QRT-WRONG-SHARE' });
});

test('reads as many shares as are needed from a pipe that stays open, one a line', async () => {
  const stdin = new PassThrough();
  stdin.write(`${HEX}\n\n`);
  const answer = readShares({ stdin, ask: () => undefined }, 2);
  stdin.write(`${BASE64}\r\nwhat follows is not looked at\n`);
  expect(await answer).toEqual([HEX, BASE64]);
});

test.each([
  ['', 'standard input had 0'],
  [`${HEX}\n`, 'standard input had 1'],
  [`${HEX}\nnot a share\n`, '11 characters of something else'],
])('refuses fewer shares than are needed: %j', async (text, why) => {
  const failure = await readShares({ stdin: Readable.from([text]), ask: () => undefined }, 2).catch((error) => error);
  expect(failure).toMatchObject({ code: 'QRT-WRONG-SHARE', message: expect.stringContaining(why) });
  expect(String(failure)).not.toContain(HEX);
});

/** A terminal like that of Node: it has a raw mode, and each key arrives as it is typed. */
class Terminal extends PassThrough {
  readonly isTTY = true;
  readonly modes: boolean[] = [];
  setRawMode(raw: boolean): this {
    this.modes.push(raw);
    return this;
  }
}

test('asks for the share on a terminal, which does not show it', async () => {
  const stdin = new Terminal();
  const shown: string[] = [];
  const answer = readShare({ stdin, ask: (text) => void shown.push(text) });
  for (const key of `${HEX}\r`) stdin.write(key);
  expect(await answer).toBe(HEX);
  expect(shown.join('')).toBe('Share (not shown): \n');
  expect(stdin.modes).toEqual([true, false]);
});

test('asks for one share after the other on a terminal', async () => {
  const stdin = new Terminal();
  const shown: string[] = [];
  const typed = [`${HEX}\r`, `${BASE64}\r`];
  const ask = (text: string) => {
    shown.push(text);
    if (text.startsWith('Share')) setImmediate(() => stdin.write(typed.shift()));
  };
  expect(await readShares({ stdin, ask }, 2)).toEqual([HEX, BASE64]);
  expect(shown.join('')).toBe('1 of 2. Share (not shown): \n2 of 2. Share (not shown): \n');
});

test('Ctrl-C while typing discards the share', async () => {
  const stdin = new Terminal();
  const answer = readShare({ stdin, ask: () => undefined });
  stdin.write('abcd\x03');
  await expect(answer).rejects.toThrow('ended by Ctrl-C');
  expect(stdin.modes).toEqual([true, false]);
});
