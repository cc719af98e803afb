import { expect, test } from 'vitest';
import { newSshKeyPair } from '../../../../src/channel/index.js';
import { verifiedHostKey } from '../../../../src/platforms/machines/host-key-verification.js';
import type { Generation } from '../../../../src/platforms/machines/records.js';

const MINUTE = 60_000;

test("a serial log is awaited for Azure's ten minutes after a slow boot, with a line each minute", async () => {
  const key = (await newSshKeyPair('')).publicKey.split(' ').slice(0, 2).join(' ').trim();
  const printed = `-----BEGIN SSH HOST KEY KEYS-----\n${key}\n-----END SSH HOST KEY KEYS-----\n`;
  let now = 0;
  const lines: string[] = [];
  const found = await verifiedHostKey({
    ...{ generation: { name: 'prod-a', word: null } as Generation, address: '', privateKey: '' },
    console: async () => (now < 14 * MINUTE ? { failure: 'no log yet' } : { printed }),
    signal: new AbortController().signal,
    progress: (line) => lines.push(line),
    time: {
      now: () => now,
      sleep: async (ms) => {
        now += ms;
      },
    },
  });
  expect(found).toBe(key);
  expect(lines[12]).toBe('no host key after 13 of 20 minutes: no log yet');
});
