import fc from 'fast-check';
import { expect, test } from 'vitest';
import { expressionsIn, rewriteTemplates } from '../../../src/terraform/offline/templates.js';

const literal = fc
  .array(fc.constantFrom('a', ' ', '}', '{', '$${', '%%{', '\\"', '\\\\'))
  .map((parts) => parts.join(''));
const { expression } = fc.letrec<{ expression: string }>((tie) => ({
  expression: fc.oneof(
    { maxDepth: 4 },
    fc.constant('var.a'),
    tie('expression').map((inner) => `{ a = ${inner} }`),
    fc.tuple(literal, tie('expression'), literal).map(([left, inner, right]) => `f("${left}\${${inner}}${right}")`),
  ),
}));

test('the expressions of a template are found whatever quotes and braces they have', () => {
  const property = fc.property(fc.array(fc.tuple(literal, expression)), (parts) => {
    const template = parts.map(([text, source]) => `${text}\${${source}}`).join('');
    expect(expressionsIn({ key: [template] })).toEqual(parts.map(([, source]) => source));
  });
  fc.assert(property, { seed: 1, numRuns: 300 });
});

test('a rewrite that changes no part keeps any text, even a broken template', () => {
  const text = fc.string({ unit: fc.constantFrom('$', '%', '{', '}', '"', '\\', 'a'), maxLength: 30 });
  const property = fc.property(text, (one) => rewriteTemplates(one, { expression: (source) => source }) === one);
  fc.assert(property, { seed: 1, numRuns: 1_000 });
});
