import { expect, test } from 'vitest';
import { packKit, unpackKit } from '../../../../src/operations/kits/format.js';

const opened = (content: Buffer) => unpackKit('kit', content, { decrypt: async () => content } as never);

test('a kit or a reply of a newer Quorate is refused as such, and anything else as no kit', async () => {
  const newer = [await packKit({ schema: 2 } as never, '', new Map()), Buffer.from('{ "schema": 2 }')];
  for (const content of newer) await expect(opened(content)).rejects.toMatchObject({ code: 'QRT-OLDER-QUORATE' });
  await expect(opened(Buffer.from('{ "schema": 1 }'))).rejects.toMatchObject({ code: 'QRT-KIT' });
});
