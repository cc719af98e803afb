import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { openEnvironment } from '../../../src/environment/index.js';
import { DOCUMENT_KINDS, READ_TOGETHER } from '../../support/frozen/documents.js';
import { Frozen, RELEASES } from '../../support/frozen/releases.js';

/** `state.test.ts` opens it. */
const STATE = 'terraform.tfstate';

async function open(frozen: Frozen, key: string): Promise<void> {
  const kind = DOCUMENT_KINDS.find(({ keys }) => keys.test(key));
  if (!kind) throw new Error(`nothing opens ${key}: add its reader to DOCUMENT_KINDS`);
  await kind.check(openEnvironment(frozen.dir, frozen.environment), frozen, key);
}

/** One key of each directory whose documents are read together, and all other keys. */
function keysToOpen({ keys }: Frozen): string[] {
  const byCheck = new Map(keys.map((key) => [READ_TOGETHER.exec(key)?.[0] ?? key, key]));
  return [...byCheck.values()].filter((key) => key !== STATE);
}

const FROZEN = RELEASES.map((release) => new Frozen(release));
afterAll(() => {
  for (const frozen of FROZEN) frozen.remove();
});

test('a file that no reader is listed for fails', async () => {
  for (const frozen of FROZEN) await expect(open(frozen, 'cluster/unknown')).rejects.toThrow('nothing opens');
});

describe.each(FROZEN)('the store of $release.commit', (frozen) => {
  const { release } = frozen;

  test.each(keysToOpen(frozen))('has its %s intact', (key) => open(frozen, key));

  test.each(['cluster/spec', 'cluster/facts', 'custody/sealed/vault/entry', 'lock', 'working/authorities'])(
    'is refused once a newer Quorate has written its %s',
    async (key) => {
      const newer = new Frozen(release);
      onTestFinished(() => newer.remove());
      writeFileSync(path.join(newer.store, key), JSON.stringify({ ...newer.raw(key), schema: 1_000 }));
      await expect(open(newer, key)).rejects.toMatchObject({
        code: 'QRT-OLDER-QUORATE',
        message: expect.stringContaining(key),
      });
    },
  );
});
