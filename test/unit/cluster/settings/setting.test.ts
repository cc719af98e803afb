import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { differencesOf } from '../../../../src/cluster/settings/setting.js';
import type { EngineClient } from '../../../../src/engine/index.js';

test('settings are read four at a time, and their differences keep the order of the settings', async () => {
  let [reading, most] = [0, 0];
  const settings = Array.from({ length: 25 }, (_, index) => ({
    what: `setting ${index}`,
    differs: async () => {
      most = Math.max(most, ++reading);
      await delay(index === 0 ? 50 : 0);
      reading -= 1;
      return index % 12 === 0 ? 'is missing' : null;
    },
    mend: async () => undefined,
  }));
  const found = await differencesOf({} as EngineClient, settings);
  expect(found).toEqual(['setting 0 is missing', 'setting 12 is missing', 'setting 24 is missing']);
  expect(most).toBe(4);
});
