import { open } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { acquireEngine, listEngines, parseRelease } from '../../../src/engine/index.js';
import { architectureOf } from '../../../src/image/index.js';
import { temporaryDir } from '../../support/lib/helpers.js';

/** Magic number and processor of a 64-bit Mach-O file. */
const HEADERS = { amd64: 'cffaedfe07000001', arm64: 'cffaedfe0c000001' };

const locked = (await listEngines()).filter(({ platform }) => platform.startsWith('darwin'));

test.for(locked)('$name $version for $platform has the locked checksum', async ({ name, version, platform }) => {
  const architecture = architectureOf({ engine: { name: 'vault', version, platform, artefacts: [] } });
  const options = { policy: 'lab', system: 'darwin', architecture, cacheDir: await temporaryDir() } as const;
  const { path } = await acquireEngine(parseRelease(`${name}@${version}`), options);
  const file = await open(path);
  const { buffer } = await file.read(Buffer.alloc(8), 0, 8, 0).finally(() => file.close());
  expect(buffer.toString('hex')).toBe(HEADERS[architecture]);
});
