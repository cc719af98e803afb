import { describe, expect, it } from 'vitest';
import { UNKNOWN } from '../../../../src/provider/protocol/index.js';
import { boxProvider, CONFIG } from './harness.js';

describe('validation', () => {
  it('names the attribute, what was expected and received, and the fix', async () => {
    const { validate } = await boxProvider({});
    expect((await validate({ ...CONFIG, name: 'x' })).diagnostics).toEqual([
      {
        severity: 'ERROR',
        summary: 'name is not valid',
        detail: 'Expected: string to have >=2 characters\nReceived: "x"\nFix: Choose a longer name.',
        attribute: { steps: [{ attribute_name: 'name' }] },
      },
    ]);
  });

  it('distinguishes map keys from object members in the path', async () => {
    const { validate } = await boxProvider({});
    const { diagnostics } = await validate({ ...CONFIG, size: 1.5, parts: { 'a b': { weight: null } } });
    expect(diagnostics.map(({ summary, attribute }) => ({ summary, steps: attribute?.steps }))).toEqual([
      { summary: 'size is not valid', steps: [{ attribute_name: 'size' }] },
      {
        summary: 'parts["a b"].weight is not valid',
        steps: [{ attribute_name: 'parts' }, { element_key_string: 'a b' }, { attribute_name: 'weight' }],
      },
    ]);
    expect(diagnostics[1]?.detail).toBe(
      'Expected: number\nReceived: null\nFix: give `parts["a b"].weight` such a value in the configuration.',
    );
  });

  it('does not check unknown values, but still checks known ones', async () => {
    const { validate } = await boxProvider({});
    const unknown = { name: UNKNOWN, parts: { a: { weight: UNKNOWN }, b: UNKNOWN } };
    expect((await validate(unknown)).diagnostics).toEqual([]);
    expect((await validate({ name: UNKNOWN, parts: UNKNOWN })).diagnostics).toEqual([]);
    expect((await validate({ ...unknown, size: 1.5 })).diagnostics).toHaveLength(1);
  });
});
