import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { generateKey } from 'openpgp';
import { beforeAll, describe, expect, test } from 'vitest';
import { parseRecipients } from '../../../../src/custody/index.js';
import { type KeyFile, nameOfKey } from '../../../../src/custody/pgp/holders.js';
import { holdersIn } from '../../../../src/custody/pgp/index.js';

const fixture = (name: string) =>
  readFileSync(new URL(`../../../support/custody/pgp/fixtures/${name}.asc`, import.meta.url), 'utf8');
const ARMORED = ['gnupg-curve25519', 'gnupg-rsa2048', 'gnupg-brainpool'].map(fixture);
const binaryOf = (armored: string) =>
  Buffer.from(armored.replace(/^-----.*$|^=.{4}$|^\w+: .*$/gm, '').replaceAll(/\s/g, ''), 'base64');
const utf16 = (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le');

/** The forms in which people export, save and mail a key. */
const FORMS: Readonly<Record<string, (armored: string) => Uint8Array>> = {
  armored: (armored) => Buffer.from(armored),
  binary: binaryOf,
  'lines of Windows': (armored) => Buffer.from(armored.replaceAll('\n', '\r\n')),
  'a mark before it': (armored) => Buffer.from(`\uFEFF${armored}`),
  'UTF-16': utf16,
  'UTF-16 of the other order': (armored) => utf16(armored).swap16(),
  'a mail around it': (armored) => Buffer.from(`Hi,\n\nhere is my key:\n\n${armored}\n-- \nBob Müller\n+49 30 1234\n`),
  quoted: (armored) => Buffer.from(`Alice wrote:\n${armored.trimEnd().replaceAll(/^/gm, '> ')}\n`),
  'quoted-printable': (armored) => Buffer.from(armored.replaceAll('=', '=3D')),
  indented: (armored) => Buffer.from(armored.replaceAll(/^/gm, '    ')),
  'headers of old programs': (armored) =>
    Buffer.from(armored.replace('BLOCK-----\n', 'BLOCK-----\nVersion: GnuPG v2\nComment: https://example.test\n')),
  'base64 of binary': (armored) => Buffer.from(binaryOf(armored).toString('base64')),
};

function refusalOf(files: readonly KeyFile[]): Error | undefined {
  try {
    holdersIn(files);
    return undefined;
  } catch (error) {
    return error as Error;
  }
}

describe("files of share holders' keys", () => {
  let expected: { fingerprint: string; name: string }[] = [];
  let secret = '';
  beforeAll(async () => {
    secret = (await generateKey({ userIDs: [{ name: 'x' }] })).privateKey;
    const known = ARMORED.map(nameOfKey);
    expected = known.map((one) => one ?? { name: '', fingerprint: '' });
  }, 60_000);

  test.each(Object.entries(FORMS))('can have a key in any form in which it is mailed: %s', async (_, saved) => {
    for (const [index, armored] of ARMORED.entries()) {
      const [holder, ...more] = holdersIn([{ name: 'key', content: saved(armored) }]);
      expect(more).toEqual([]);
      expect(holder).toMatchObject(expected[index] ?? {});
      expect(nameOfKey(holder?.key ?? '')?.fingerprint).toBe(expected[index]?.fingerprint);
    }
  });

  test('keep the text of an armored key byte for byte, so that a running cluster sees no change', async () => {
    for (const armored of [...ARMORED, ...ARMORED.map((text) => text.replaceAll('\n', '\r\n'))]) {
      expect(holdersIn([{ name: 'a.asc', content: Buffer.from(armored) }])[0]?.key).toBe(armored);
    }
  });

  test('can contain several keys, in one block or in several, each for one holder', async () => {
    const [a = '', b = '', c = ''] = ARMORED;
    const ring = { name: 'ring.gpg', content: Buffer.concat([a, b].map(binaryOf)) };
    const holders = holdersIn([ring, { name: 'c.txt', content: Buffer.from(c) }]);
    expect(holders).toMatchObject(expected);
    expect(holdersIn([{ name: 'all', content: Buffer.from(ARMORED.join('\n')) }])).toMatchObject(expected);
    const recipients = holders.slice(0, 2).map(({ name, key }) => ({ name, key }));
    expect(await parseRecipients({ modernPgpKeys: true }, recipients)).toMatchObject(expected.slice(0, 2));
  });

  /** Files that contain no share holder's key, and the reason in the error. */
  const others: Record<string, [content: () => Uint8Array, reason: string]> = {
    'empty.asc': [() => new Uint8Array(), 'empty.asc is empty'],
    'note.txt': [() => Buffer.from('Bob sends his key tomorrow'), 'note.txt holds no PGP key'],
    'picture.png': [() => Buffer.from('89504e470d0a1a0a0000000d49484452', 'hex'), 'picture.png holds no PGP key'],
    'cut.asc': [() => Buffer.from((ARMORED[1] ?? '').slice(0, 600)), 'cut.asc holds no PGP key'],
    'cut.gpg': [() => binaryOf(ARMORED[1] ?? '').subarray(0, 200), 'cut.gpg holds a key that is damaged'],
    'secret.asc': [() => Buffer.from(secret), 'secret.asc holds a private key'],
  };
  test.each(Object.entries(others))(
    'are refused by name, with the reason and the fix: %s',
    async (name, [content, reason]) => {
      const failure = refusalOf([{ name, content: content() }]);
      expect(failure).toMatchObject({ code: 'QRT-HOLDER-FILE', message: expect.stringContaining(reason) });
      expect((failure as unknown as { fix: string }).fix).toContain('gpg --export');
    },
  );

  test('in any mix give exactly their holders, or an error that names the wrong file', async () => {
    const good = fc.record({ who: fc.nat(ARMORED.length - 1), form: fc.constantFrom(...Object.keys(FORMS)) });
    const bad = fc.record({ other: fc.constantFrom(...Object.keys(others)) });
    const files = fc.array(fc.oneof({ weight: 6, arbitrary: good }, { weight: 1, arbitrary: bad }), { maxLength: 5 });
    await fc.assert(
      fc.asyncProperty(files, async (mix) => {
        const made = mix.map((one, index) =>
          'other' in one
            ? { name: `${index}-${one.other}`, content: others[one.other]?.[0]() ?? new Uint8Array(), who: -1 }
            : {
                name: `${index}.key`,
                content: FORMS[one.form]?.(ARMORED[one.who] ?? '') ?? new Uint8Array(),
                who: one.who,
              },
        );
        const wrong = made.find(({ who }, index) => who < 0 || made.findIndex((each) => each.who === who) < index);
        const refusal = refusalOf(made);
        if (wrong === undefined) expect(holdersIn(made)).toMatchObject(made.map(({ who }) => expected[who]));
        else expect(refusal?.message).toContain(wrong.name);
      }),
      { seed: 16, numRuns: 150 },
    );
  });
});
