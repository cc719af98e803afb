import { generateKey } from 'openpgp';
import { expect, test } from 'vitest';
import { holderKeys } from '../../../../src/operations/health/checks/holders.js';
import { foundBy } from '../../../support/health.js';

const DAY = 86_400;

test.each([
  [0, []],
  [161, []],
  [159, ['expires']],
  [99, ['expired']],
])('a key that was created 100 days ago with a lifetime of %i days is reported as %j', async (days, verbs) => {
  const date = new Date(Date.now() - 100 * DAY * 1_000);
  const { publicKey } = await generateKey({ userIDs: [{ name: 'ann' }], date, keyExpirationTime: days * DAY });
  const end = new Date(date.getTime() + days * DAY * 1_000).toISOString().slice(0, 10);
  const spec = { environment: 'prod', custody: { recipients: [publicKey] } };
  expect(await foundBy(holderKeys, { spec })).toMatchObject(
    verbs.map((verb) => ({
      code: 'QRT-PGP-EXPIRY',
      severity: 'warning',
      subject: { kind: 'holder', ids: ['ann'] },
      message: `the PGP key of ann ${verb} on ${end}`,
    })),
  );
});
