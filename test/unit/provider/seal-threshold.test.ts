import { expect, test } from 'vitest';
import { sealThresholdWarning } from '../../../src/provider/seal-threshold.js';

const IN_FORCE = { threshold: 3, shares: 5 };

test('a seal key with another threshold than the shares in force is reported with both, and with the fix', () => {
  expect(sealThresholdWarning(IN_FORCE, { threshold: 1, shares: 1 })).toEqual([
    expect.stringContaining('its key needs 1 of 1 shares, and the cluster needs 3 of 5 now'),
    expect.stringContaining('5 holders and `threshold: 3`'),
  ]);
});

test('a threshold that is kept is not reported', () => {
  expect(sealThresholdWarning(IN_FORCE, IN_FORCE)).toBeNull();
});
