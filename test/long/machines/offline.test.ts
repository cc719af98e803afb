import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { HAS_MACHINES } from '../../support/drivers/nspawn/has-machines.js';
import { Lab } from '../../support/labs/lab.js';

const ENGINE = 'openbao@2.7.2';

describe.runIf(HAS_MACHINES)('a computer that reaches no network and has an empty cache', () => {
  let lab: Lab;
  let cache: string;
  /** Runs a command where there is only the loopback interface. */
  const quorate = (...args: readonly string[]) => {
    const alone = ['--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh', process.execPath, 'bin/quorate.mjs'];
    return lab.run('unshare', [...alone, ...args], { variables: { XDG_CACHE_HOME: cache } });
  };

  beforeAll(() => {
    cache = mkdtempSync(path.join(tmpdir(), 'quorate-cache-'));
    const variables = { QUORATE_LAB_MACHINES: 'nspawn', QUORATE_LAB_ENGINE: ENGINE, QUORATE_LAB_NODES: '1' };
    lab = Lab.create({ label: 'offline', variables });
  });
  afterAll(async () => {
    await lab.remove();
    rmSync(cache, { recursive: true, force: true });
  });

  test('bakes no machine image', async () => {
    expect((await quorate('image', 'build', lab.environment)).exitCode).toBe(1);
  });

  test('bakes one from a file that another computer has exported, and its machines serve', async () => {
    // The export downloads what is not in the cache, possibly from a mirror with a private CA.
    const variables = { NODE_EXTRA_CA_CERTS: process.env['NODE_EXTRA_CA_CERTS'] ?? '' };
    const exported = await lab.quorate(['engine', 'export', ENGINE, '--out', 'offline.tar'], { variables });
    expect(exported.exitCode, exported.text).toBe(0);
    const checksum = /--checksum (\w+)/.exec(exported.text)?.[1] ?? '';
    const imported = await quorate('engine', 'import', 'offline.tar', '--checksum', checksum);
    expect(imported.exitCode, imported.text).toBe(0);
    const built = await quorate('image', 'build', lab.environment);
    expect(built.exitCode, built.text).toBe(0);
    await lab.deploy();
    const image = built.stdout.trim();
    expect(await lab.status()).toMatchObject({ healthy: true, nodes: [expect.objectContaining({ image })] });
  });
});
