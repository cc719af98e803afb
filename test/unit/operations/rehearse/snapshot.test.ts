import { Readable } from 'node:stream';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { hidingAudit, releaseIn } from '../../../../src/operations/rehearse/snapshot.js';

test.each([
  [['core/versions/1.9.10', 'core/versions/1.19.0'], { name: 'vault', version: '1.19.0' }],
  [['core/versions/1.21.4', 'core/versions/2.0.1', 'sys/policy/default-ceiling'], { name: 'vault', version: '2.0.1' }],
  [['core/versions/1.14.1', 'core/versions/2.0.1'], { name: 'openbao', version: '2.0.1' }],
  [
    ['core/versions/2.0.1', 'core/versions/2.7.2', 'sys/policy/default-ceiling', 'core/mounts/1'],
    { name: 'openbao', version: '2.7.2' },
  ],
  [[], null],
])('the names %j tell the release', (names, release) => {
  expect(releaseIn(names)).toEqual(release);
});

test('the audit tables are hidden wherever the stream is cut, and no other byte changes', async () => {
  const entry = (key: string) => `\n${String.fromCharCode(key.length)}${key}\x12value`;
  const storage = (...keys: string[]) => Buffer.from(keys.map(entry).join(''));
  const before = storage('core/audit', 'core/audited-headers', 'core/local-audit', 'logical/core/audit');
  const after = storage('core/audi_', 'core/audited-headers', 'core/local-audi_', 'logical/core/audit');
  await fc.assert(
    fc.asyncProperty(fc.array(fc.nat(before.length)), async (cuts) => {
      const ends = [0, ...cuts.toSorted((a, b) => a - b)];
      const chunks = ends.map((start, index) => Buffer.from(before.subarray(start, ends[index + 1])));
      expect(Buffer.concat(await Readable.from(hidingAudit(Readable.from(chunks))).toArray())).toEqual(after);
    }),
    { seed: 42 },
  );
});
