import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect } from 'vitest';
import { Lab } from '../labs/lab.js';
import { SimulatedMac } from '../mac.js';
import { lendLinuxEngines } from './engines.js';

/**
 * A lab for the tests of one file: on the simulated Mac, or on this host if it runs macOS.
 *
 * @param releases that it may run, as `NAME@VERSION`
 */
export function labOnMac(releases: readonly string[], variables: Readonly<Record<string, string>> = {}) {
  const isSimulated = process.platform !== 'darwin';
  const cache = mkdtempSync(join(tmpdir(), 'mac-cache-'));
  const lab = Lab.create({ label: 'mac', variables: { ...(isSimulated && { XDG_CACHE_HOME: cache }), ...variables } });
  let mac: SimulatedMac | undefined;
  beforeAll(async () => {
    if (!isSimulated) return;
    mac = await SimulatedMac.start();
    lab.wrapper = mac.wrapper;
    await lendLinuxEngines(lab.dir, cache, releases);
  });
  afterAll(async () => {
    await lab.remove().finally(() => mac?.stop());
    rmSync(cache, { recursive: true });
  });

  /** Runs a command for the lab's environment, expects success, and returns its standard output. */
  async function quorate(command: string, ...more: string[]): Promise<string> {
    const { exitCode, text, stdout } = await lab.quorate([...command.split(' '), lab.environment, ...more]);
    expect(exitCode, text).toBe(0);
    return stdout;
  }
  return { lab, quorate };
}
