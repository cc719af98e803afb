import { describe, expect, it } from 'vitest';
import { plansIn } from '../../../../src/review/plan/documents.js';

const plan = (object: string) =>
  `{"format_version":"1.2","terraform_version":"1.11.4","resource_changes":[{"address":"a.b","change":{"after":${object}}}]}`;

describe('a plan that is broken', () => {
  // PowerShell in Japanese, Korean and Chinese: the last letter and the quotation mark behind it became one character.
  it.each([
    ['in a value', plan('{"Name":"監視?,"size":3}')],
    ['in a value at the end of an object', plan('{"size":3,"Name":"監視・}')],
    ['in a name', plan('{"size":3,"監視\uFFFD:"on"}')],
    ['in a list', plan('["監視?,"b"]')],
    ['where the letters became others', plan('{"Name":"逶｣隕?, "size":3}')],
  ])('by PowerShell %s is refused with the fix', (_where, text) => {
    expect(() => plansIn(text)).toThrow(/PowerShell changed letters that are not English/);
  });

  it.each([
    ['{"a":1 "b":2}', '"b"'],
    ['{"a":!}', '!'],
  ])('is refused by its place: %s', (object, wrong) => {
    const text = plan(object);
    expect(() => plansIn(text)).toThrow(`the JSON is broken at position ${text.lastIndexOf(wrong)}`);
  });

  it('is called cut off only when it is', () => {
    const text = plan('{"a":"b"}');
    for (const length of [30, 70, text.length - 1])
      expect(() => plansIn(text.slice(0, length))).toThrow(/ends in the middle of a value/);
    expect(() => plansIn(plan('{"a":secret-words}'))).toThrow(/^(?!.*secret-words).*broken at position/);
  });
});
