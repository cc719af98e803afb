import { expect, test } from 'vitest';
import { problemError, SilentNodes } from '../../../src/cluster/index.js';
import { type Environment, withRefusal } from '../../../src/environment/index.js';
import { QuorateError } from '../../../src/schema/index.js';

const SUDO = { code: 'QRT-HOST-SUDO', message: 'sudo asks for a password', fix: 'Allow it.' };
const client = { refusal: (id: string) => (id === 'b-1' ? SUDO : undefined) };
const environment = { platformClient: async () => client } as unknown as Environment;

test('a node whose server answers is not presented as lost, whatever the wording', async () => {
  const held = problemError({ code: 'QRT-NODE-DOWN', message: 'any', fix: 'any', silent: ['a-1', 'b-1'] });
  expect(await withRefusal(environment, held)).toMatchObject({
    code: 'QRT-NODE-DOWN',
    fix: 'QRT-HOST-SUDO: sudo asks for a password. Allow it.',
  });
});

test.each([
  new SilentNodes(['a-1'], 'a-1 is silent, unlike b-1', 'Add --lost a-1.'),
  new QuorateError('QRT-FOREIGN-DATA', 'b-1 has data', 'Replace the machine.'),
])('another error keeps its fix: $message', async (error) => {
  expect(await withRefusal(environment, error)).toBe(error);
});
