import { expect, test } from 'vitest';
import { awsParts, hasOption, linesToSet } from '../../../../../src/cli/init/aws/stack.js';
import { prodStack } from '../../../../../src/cli/init/prod-stack.js';

const account = '123456789012';
const stackIn = (region: string, second: string) =>
  prodStack(
    { name: 'openbao', version: '2.7.2' },
    awsParts({ region, account, service: {}, backup: { region: second } }),
  );

test("a stack has a blank only in a partition without Debian's AMIs", () => {
  expect(stackIn('eu-west-1', 'eu-central-1')).not.toContain('FILL-IN');
  const stack = stackIn('us-gov-west-1', 'us-gov-east-1');
  expect(stack.match(/\w+(?=: 'FILL-IN')/g)).toEqual(['baseImageId']);
  expect(stack).toContain('builder: { baseImageId: OURS.baseImageId },');
});

test.each([
  ["alerts: ['a@example.com'],", false],
  ['alerts: [\n  "a@example.com",\n]', false],
  ["const ALERT = 'a@example.com';\nalerts: [ALERT],", false],
  ["alerts: ['a@example.com', 'b@example.com'],", true],
  ["  // alerts: ['a@example.com'],", true],
  ["alerts: ['b@example.com'],", true],
])('with %j, the option is printed: %s', (text, isPrinted) => {
  const lines = linesToSet(`account: '${account}',\n${text}`, { account, alerts: ['a@example.com'] }, {});
  expect(lines.join('\n').match(/(?<=^ {2})\w+/gm)).toEqual(isPrinted ? ['alerts'] : null);
});

test("the backend's account does not stand for that of the platform", () => {
  const text = `new AwsState(this, { account: '${account}', region: 'eu-central-1' });`;
  expect(linesToSet(text, { account }, {}).join('\n')).toContain(`account: '${account}',`);
});

test('an option in a comment is not set', () => {
  expect(['backup: {},', '// backup: {},', 'noBackup: 1'].map((text) => hasOption(text, 'backup'))).toEqual([
    true,
    false,
    false,
  ]);
});
