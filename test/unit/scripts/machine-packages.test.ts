import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
// @ts-expect-error -- scripts run before anything is installed, so they are plain JavaScript without types
import { missingPackages } from '../../../scripts/setup/machine-packages.mjs';

test('a package is missing if its program is in none of the directories', () => {
  const dir = mkdtempSync(path.join(tmpdir(), 'quorate-programs-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const all = ['systemd-container', 'squashfs-tools', 'mmdebstrap', 'nftables', 'iproute2'];
  expect(missingPackages([dir])).toEqual(all);
  for (const name of ['systemd-nspawn', 'mksquashfs', 'nft']) writeFileSync(path.join(dir, name), '');
  expect(missingPackages(['/nowhere', dir])).toEqual(['mmdebstrap', 'iproute2']);
});
