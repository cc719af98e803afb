import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { machineFiles } from '../../../src/drivers/machine-record.js';
import { readMachine } from '../../../src/drivers/process/record-files.js';
import { assetsWith } from '../../support/image/assets.js';

test.each([
  ['{"schema":2}', 'QRT-OLDER-QUORATE'],
  ['{}', 'QRT-MACHINE-RECORD'],
  ['{', 'QRT-MACHINE-RECORD'],
])('a machine whose record is %s is refused with %s', async (content, code) => {
  const home = assetsWith();
  writeFileSync(machineFiles(home).record, content);
  await expect(readMachine(home)).rejects.toMatchObject({ code });
});
