import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { assertReadableBy } from '../../../../src/operations/heal/service.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

test.runIf(process.getuid?.() === 0)('a system service is refused while its user cannot read a file', async () => {
  const dir = await temporaryDir();
  const file = join(dir, '-my url');
  chmodSync(dir, 0o755);
  writeFileSync(file, '');
  chmodSync(file, 0o640);
  expect(() => assertReadableBy('nobody', [dir, file])).toThrow(`as nobody, who ran sudo, and cannot read ${file}`);
  expect(() => assertReadableBy('no-such-user', [dir])).toThrow('has no usable account');
  chmodSync(file, 0o644);
  expect(() => assertReadableBy('nobody', [dir, file])).not.toThrow();
});
