import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { maskShapes } from '../../../../src/protocol/secret-shapes.js';
import { assignedSecrets, maskAssignments } from '../../../../src/review/mask/assignments.js';
import { Masker } from '../../../../src/review/mask/masker.js';
import { isReference, isSecretOption, namesSecret } from '../../../../src/review/mask/sensitive-attributes.js';
import { reviewPlan } from '../../../../src/review/review.js';
import { syntheticPlan } from '../../../support/review/plans.js';
import { create, update } from '../../../support/review/review.js';
import { runs } from '../../../support/review/runs.js';

const SOURCE = join(import.meta.dirname, '../../../../src');

/** Every word in a pattern of the sources: repeated, it comes as close to a secret as a text can without being one. */
const WORDS = readdirSync(join(SOURCE, 'review/mask'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.ts'))
  .map((name) => `review/mask/${name}`)
  .concat('protocol/secret-shapes.ts')
  .flatMap((name) =>
    readFileSync(join(SOURCE, name), 'utf8')
      .replace(/\/\*[\s\S]*?\*\//g, '')
      .split('\n'),
  )
  .filter((line) => /\(\?|\]\{|\]\*|\]\+|\)\/|\/[gimy]/.test(line))
  .flatMap((line) => line.match(/[A-Za-z][A-Za-z0-9]*/g) ?? []);

const SIGNS = ['', '', '-', '_', '.', ' ', '=', ':', '/', '"', "'", '\\', '\n', '\r', '1', 'a', '@', '://', '--', ', '];
const masker = new Masker(['correct-horse']);

const word = fc.constantFrom(...new Set(WORDS));
const sign = fc.constantFrom(...SIGNS);
const unit = fc
  .array(fc.tuple(fc.oneof({ weight: 3, arbitrary: word }, { weight: 1, arbitrary: fc.constant('') }), sign), {
    minLength: 1,
    maxLength: 3,
  })
  .map((parts) => parts.flat().join('') || 'x');
const beginning = fc.oneof(
  fc.constant(''),
  fc.tuple(word, sign).map((parts) => parts.join('')),
);
const suffix = fc.constantFrom('', '!', 'x', '"', '-', ' = 1');

const parts = fc.tuple(beginning, unit, suffix);

/** A text of this length that repeats one unit. Made from its parts, so that a failure names those. */
function repeated([first, middle, last]: readonly [string, string, string], length: number): string {
  return first + middle.repeat(Math.ceil(length / middle.length)) + last;
}

/** Time of the processor, on which other tests have no influence, in milliseconds. */
function costOf(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  return process.cpuUsage(before).user / 1_000;
}

describe('no text takes much longer than another one of its length', () => {
  it('knows the words of all patterns', () => {
    for (const one of ['password', 'eyJ', 'glpat', 'Bearer', 'unseal', 'kind']) expect(WORDS).toContain(one);
  });

  const readers: Readonly<Record<string, (text: string) => unknown>> = {
    'assignments are masked': (text) => maskAssignments(text),
    'assigned secrets are searched for': (text) => [assignedSecrets(text), assignedSecrets(`\n${text}`)],
    'secrets are recognised by their shape': (text) => maskShapes(text),
    'names are judged': (text) => [namesSecret(text), isSecretOption(`--${text}`), isReference(text)],
    'values and documents are masked': (text) => [masker.value(text), masker.document(text)],
  };
  it.each(Object.keys(readers))('while %s', (name) => {
    const read = readers[name];
    // A pattern with two ways to read a repetition doubles its time with each: a short text is enough to notice.
    fc.assert(
      fc.property(parts, (one) => costOf(() => read?.(repeated(one, 60))) < 200),
      { seed: 1, ...runs(3_000) },
    );
    fc.assert(
      fc.property(parts, (one) => costOf(() => read?.(repeated(one, 50_000))) < 500),
      { seed: 2, ...runs(150) },
    );
  });

  it('while a plan with it is reviewed', () => {
    const planWith = (text: string) =>
      syntheticPlan([
        create('aws_instance.a', { user_data: text, tags: { [text]: 'x' } }, { afterSensitive: { user_data: true } }),
        update('kubectl_manifest.b', { yaml_body: text, list: [text] }, { yaml_body: `${text}x`, list: [`${text}x`] }),
      ]);
    fc.assert(
      fc.property(parts, (one) => costOf(() => reviewPlan(planWith(repeated(one, 30_000)))) < 1_000),
      { seed: 3, ...runs(60) },
    );
  });
});
