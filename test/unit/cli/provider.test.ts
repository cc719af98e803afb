import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { providerCommand } from '../../../src/cli/provider.js';
import { call } from '../../support/cli/called.js';

test('`provider install` names the lines that a provider_installation block needs, with the directory whole', async () => {
  const home = mkdtempSync(path.join(tmpdir(), 'home-'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(home, { recursive: true });
  });
  vi.stubEnv('HOME', home);
  writeFileSync(path.join(home, '.terraformrc'), 'provider_installation {\n  direct {}\n}\n');
  const { exitCode, stderr } = await call(providerCommand, home, ['install']);
  expect(exitCode, stderr).toBe(0);
  // Terraform takes a `~` in that block for the name of a directory.
  const [, dir = ''] = /filesystem_mirror \{ path = "([^"]+)" include = \["quorate\/quorate"\] \}/.exec(stderr) ?? [];
  expect(existsSync(path.join(dir, 'registry.terraform.io/quorate/quorate'))).toBe(true);
  expect(path.isAbsolute(dir)).toBe(true);
});
