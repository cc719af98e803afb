import { expect, test } from 'vitest';
import { allPins, pinsIn } from '../../../scripts/pins/find.js';
import { unsupportedPins } from '../../../scripts/pins/support.js';
import { endsOfSupport, lastDayOfSupport, SUPPORT_AS_OF } from '../../../src/schema/index.js';

const PINS = allPins();
const problemsIn = (text: string, day = '2027-01-09') => unsupportedPins(pinsIn(text, 'ci.yml'), day);

test('every pin has an entry, and was supported on the day of the release data', () => {
  expect(unsupportedPins(PINS, SUPPORT_AS_OF)).toEqual([]);
});

test.each([
  ['OPENTOFU', ['OpenTofu']],
  ['NODE_RUNTIME', ['Node.js']],
  ['SYSTEMS', ['system']],
  ['action.yml', ['action']],
  ['bin/node-version.cjs', ['Node.js']],
  ['.github/workflows/release.yml', ['action', 'Node.js', 'image', 'runner']],
  ['the workflows for github.com', ['action', 'Node.js', 'Terraform']],
  ['the workflows for gitlab.com', ['image']],
])('the pins of %s are found, and fail some day', (where, kinds) => {
  const problems = unsupportedPins(PINS, '2040-01-01');
  for (const kind of kinds) expect(problems).toContainEqual(expect.stringContaining(`${where}: ${kind} `));
});

test.each([
  ['node-version: 20', 'after 2026-04-30'],
  ["node-version: '20.x'", 'after 2026-04-30'],
  ['image: node:20-bookworm', 'after 2026-04-30'],
  ['image: node:24-bullseye', 'after 2026-08-31'],
  ['tofu_version: 1.11.5', 'after 2026-08-01'],
  ['terraform_version: 1.15.5', 'after 2026-10-21'],
  ['terraform_version: 1.1.0', 'no entry'],
  ['node-version: 240', 'no entry'],
  ['image: alpine:3.20', 'no entry'],
  ['runs-on: ubuntu-20.04', 'no entry'],
  ['- uses: actions/checkout@v4', 'no entry'],
  [`- uses: actions/checkout@${'0'.repeat(40)}`, 'no entry'],
])('%s is refused', (line, reason) => {
  expect(problemsIn(line)).toEqual([expect.stringContaining(reason)]);
});

test('a pin passes on its last day', () => {
  expect(problemsIn('tofu_version: 1.12.6', '2027-02-01')).toEqual([]);
  expect(problemsIn('tofu_version: 1.12.6', '2027-02-02')).toHaveLength(1);
});

test('a pin without an announced end passes only while the release data is recent', () => {
  const daysLater = (days: number) =>
    new Date(Date.parse(SUPPORT_AS_OF) + days * 86_400_000).toISOString().slice(0, 10);
  expect(problemsIn('terraform_version: 1.17.3', daysLater(60))).toEqual([]);
  expect(problemsIn('terraform_version: 1.17.3', daysLater(61))).toHaveLength(1);
});

test('agents know the same end of their runtime as the release data', () => {
  const runtime = PINS.find(({ where }) => where === 'NODE_RUNTIME')?.version ?? '';
  const ends = endsOfSupport({ name: '', runtime, packages_of: null, reboot_pending: false });
  expect(ends).toMatchObject([{ end: lastDayOfSupport('Node.js', runtime) }]);
});
