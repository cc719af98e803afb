import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formsOf, Masker, SecretIndex } from '../../../../src/review/mask/masker.js';

const secret = fc.string({ minLength: 6, maxLength: 40 }).filter((text) => text.trim().length >= 6);

describe('a known secret', () => {
  it('is found inside any other text, whatever stands around it', () => {
    fc.assert(
      fc.property(secret, fc.string(), fc.string(), (text, before, after) => {
        expect(new SecretIndex([text]).mask(`${before}${text}${after}`)).not.toContain(text);
      }),
    );
  });

  it('is found among many others, also those that begin alike', () => {
    const beginning = fc.constantFrom('', 'secret-', 'secret-value-');
    const some = fc.tuple(beginning, fc.string({ minLength: 6, maxLength: 20 })).map((parts) => parts.join(''));
    fc.assert(
      fc.property(fc.array(some, { minLength: 1, maxLength: 60 }), fc.array(fc.nat()), (secrets, picks) => {
        const text = picks.map((pick) => secrets[pick % secrets.length]).join(' ');
        const left = new SecretIndex(secrets).mask(text).replaceAll('(masked)', '\n');
        expect(secrets.filter((one) => left.includes(one))).toEqual([]);
      }),
    );
  });

  it('is found in base64 at every alignment', () => {
    fc.assert(
      fc.property(
        fc.string({ minLength: 10, maxLength: 40 }),
        fc.string({ maxLength: 5 }),
        fc.string({ maxLength: 5 }),
        (text, before, after) => {
          const index = new SecretIndex([text], formsOf);
          const encoded = Buffer.from(`${before}${text}${after}`, 'utf8').toString('base64');
          expect(index.mask(encoded)).not.toBe(encoded);
        },
      ),
    );
  });

  it('is found in JSON, in URLs, in hexadecimal and line by line', () => {
    const text = 'first line of <secret> & "more"\nsecond line of the secret';
    const masker = new Masker([text]);
    for (const form of [
      JSON.stringify(text),
      JSON.stringify(text).replaceAll('<', '\\u003c').replaceAll('>', '\\u003e').replaceAll('&', '\\u0026'),
      encodeURIComponent(text),
      Buffer.from(text).toString('hex'),
      `    ${text.split('\n').join('\n    ')}`,
    ]) {
      expect(masker.text(form)).not.toMatch(/second line|7365636f6e64/);
    }
  });

  it('is found in each of its forms among other secrets, whatever characters it has', () => {
    const any = fc.string({ minLength: 6, maxLength: 40, unit: 'binary' });
    const some = fc.array(fc.oneof(secret, any), { minLength: 1, maxLength: 20 });
    fc.assert(
      fc.property(some, fc.nat(), (secrets, pick) => {
        const index = new SecretIndex(secrets, formsOf);
        const forms = formsOf(secrets[pick % secrets.length] as string).filter((form) => form.length >= 6);
        expect(forms.filter((form) => index.mask(`x ${form} y`).includes(form))).toEqual([]);
      }),
    );
  });

  it('has its forms written once, however many of its lines a text contains', () => {
    const text = Array.from({ length: 50 }, (_, line) => `${line} is the number of this line`).join('\n');
    const written: string[] = [];
    const index = new SecretIndex([text], (secret) => {
      written.push(secret);
      return formsOf(secret);
    });
    expect(index.mask(text.replaceAll('\n', '\n  '))).not.toContain('number');
    // Once for the beginnings, and once for the search.
    expect(written).toEqual([text, text]);
  });

  it('is masked completely where two secrets overlap', () => {
    expect(new Masker(['abcdefgh', 'efghijkl']).text('xx abcdefghijkl yy')).toBe('xx (masked) yy');
  });

  it('is masked as a whole value even when it is short, and not as a part of other words', () => {
    const masker = new Masker([], ['abc', '42']);
    expect(masker.value('abc')).toBe('(masked)');
    expect(masker.value(42)).toBe('(masked)');
    expect(masker.value('abcd')).toBe('abcd');
  });

  it('stays masked in the same way when the text is masked again', () => {
    fc.assert(
      fc.property(fc.string(), secret, (text, known) => {
        const once = new Masker([known]).text(`${text} hvs.abcdefghijk ${known}`);
        expect(new Masker([]).text(once)).toBe(once);
      }),
    );
  });
});

describe('invisible characters', () => {
  it('are written out, so that a text cannot look different from what it is', () => {
    const shown = new Masker([]).text('a\u202Eb\u0000c\u200Bd\uD800e');
    expect(shown).toBe('a\\u{202e}b\\u{0}c\\u{200b}d\\u{d800}e');
  });
});

describe('documents', () => {
  it.each([
    ['export DB_PASSWORD=canary', 'canary'],
    ['api_key: canary', 'canary'],
    ['{"clientSecret":"canary"}', 'canary'],
    ['curl -u admin:canary https://x', 'canary'],
    ['mysql -h db -pcanary', 'canary'],
    ['tool --token canary', 'canary'],
    ["TOKEN='canary with blanks'", 'canary'],
  ])('mask a value that is assigned to a name that sounds secret: %s', (text, word) => {
    expect(new Masker([]).document(text)).not.toContain(word);
  });

  it('show what is public', () => {
    const identity = '{"environment":"prod","machine_id":"a-12345678","slot":"a","zone":"eu-west-1a"}';
    expect(new Masker([]).document(identity)).toBe(identity);
  });
});
