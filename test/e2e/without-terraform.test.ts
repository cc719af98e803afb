import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { engineCacheDir } from '../../src/engine/acquire/cache/cache-dir.js';
import { NOBODY } from '../support/engine/acquire/workspace.js';
import { Lab } from '../support/labs/lab.js';

const TOOLS = ['terraform', 'tofu'];
const HAS_MICROMAMBA = spawnSync('micromamba', ['--version']).status === 0;

/** PATH, in which each directory with one of the tools is replaced by links to its other programs. */
function withoutTools(scratch: string): string {
  const dirs = (process.env['PATH'] ?? '').split(':').map((dir, index) => {
    if (!TOOLS.some((tool) => existsSync(join(dir, tool)))) return dir;
    const links = join(scratch, `bin-${index}`);
    mkdirSync(links);
    for (const name of readdirSync(dir)) if (!TOOLS.includes(name)) symlinkSync(join(dir, name), join(links, name));
    return links;
  });
  return dirs.join(':');
}

describe.runIf(HAS_MICROMAMBA && process.arch === 'x64')('a computer without Terraform or OpenTofu', () => {
  let scratch: string;
  let lab: Lab;
  let bare: Readonly<Record<string, string>>;

  beforeAll(() => {
    scratch = mkdtempSync(join(tmpdir(), 'quorate-bare-'));
    mkdirSync(join(scratch, 'quorate'));
    symlinkSync(engineCacheDir(), join(scratch, 'quorate/engines'));
    const variables = { QUORATE_LAB_ENGINE: 'openbao@2.7.2', QUORATE_LAB_SEAL: 'static', QUORATE_LAB_NODES: '1' };
    lab = Lab.create({ label: 'bare', variables: { ...variables, XDG_CACHE_HOME: scratch } });
    // As in `docker run --user`: the uid has no entry in /etc/passwd.
    if (process.getuid?.() === 0) lab.wrapper = ['unshare', '--user', '--map-user=54321', '--map-group=54321'];
    // micromamba needs this computer's proxies and certificates. The vendor is out of reach.
    bare = { ...process.env, PATH: withoutTools(scratch), XDG_CACHE_HOME: scratch, QUORATE_ENGINE_MIRROR: NOBODY };
  });
  afterAll(async () => {
    await lab.remove();
    rmSync(scratch, { recursive: true });
  });

  test('deploys a lab with the fallback of its own OpenTofu, and keeps warning of that', async () => {
    const quorate = async (command: string, ...more: string[]) => {
      const { exitCode, text } = await lab.quorate([command, lab.environment, ...more], { variables: bare });
      expect(exitCode, text).toBe(0);
      return text;
    };
    expect(await quorate('doctor')).toContain('downloaded at first use');
    expect(await quorate('deploy', '--auto-approve')).toContain('Quorate uses OpenTofu 1.11.5.');
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 1 });
    const again = await quorate('deploy', '--auto-approve');
    expect(again).not.toContain('Quorate uses OpenTofu');
    expect(again).toContain('QRT-END-OF-SUPPORT: OpenTofu 1.11.5');
  });

  test('the environment stays with OpenTofu after Terraform is installed', async () => {
    const { text } = await lab.quorate(['diff', lab.environment]);
    expect(text).toMatch(/^Review of .* \(opentofu 1\..*NOTHING TO DO/ms);
  });
});
