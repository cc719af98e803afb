import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { assertMachinesPossible, machineProblem } from '../../../../src/drivers/index.js';

const ALL = ['ip', 'nft', 'mmdebstrap', 'mksquashfs', 'systemd-nspawn'];

function dirWith(...programs: readonly string[]): string {
  const dir = mkdtempSync(join(tmpdir(), 'quorate-programs-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  for (const name of programs) writeFileSync(join(dir, name), '');
  return dir;
}

it('names the Debian packages that are missing for real machines', () => {
  expect(machineProblem([dirWith('ip', 'nft', 'mmdebstrap')], 0)).toEqual({
    problem: expect.stringContaining('systemd-nspawn, mksquashfs'),
    fix: 'As root: apt-get install systemd-container squashfs-tools',
  });
});

it('says that only root can create real machines', () => {
  const all = [dirWith(...ALL)];
  expect(machineProblem(all, 1000)).toMatchObject({ problem: expect.stringContaining('root') });
  expect(machineProblem(all, 0)).toBeNull();
});

it('refuses what would stop a deploy half-way, with the same fix', () => {
  expect(() => assertMachinesPossible(null)).not.toThrow();
  const missing = machineProblem([dirWith()], 0);
  expect(() => assertMachinesPossible(missing)).toThrow(
    expect.objectContaining({ code: 'QRT-MACHINES-HERE', fix: missing?.fix }),
  );
});
