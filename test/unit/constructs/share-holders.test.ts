import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { Custody, shareHolders } from '../../../src/constructs/index.js';

const KEYS = fileURLToPath(new URL('../../support/custody/pgp/fixtures', import.meta.url));
const source = (name: string) => join(KEYS, `gnupg-${name}.asc`);

function dir(): string {
  const made = mkdtempSync(join(tmpdir(), 'quorate-holders-'));
  onTestFinished(() => rmSync(made, { recursive: true, force: true }));
  return made;
}

it('every key in the directory counts, whatever its file is called', () => {
  const at = dir();
  copyFileSync(source('rsa2048'), join(at, 'CAROL.ASC'));
  copyFileSync(source('curve25519'), join(at, 'alice.asc'));
  copyFileSync(source('brainpool'), join(at, 'bob.txt'));
  for (const name of ['README', 'README.md', '.gitkeep', 'Thumbs.db']) writeFileSync(join(at, name), 'x');
  const recipients = shareHolders(at);
  expect(recipients).toEqual(['rsa2048', 'curve25519', 'brainpool'].map((name) => readFileSync(source(name), 'utf8')));
  expect(Custody.pgp({ recipients, threshold: 2 })).toMatchObject({ shares: 3 });
});

it("a file without a share holder's key is refused by name, and so is a directory", () => {
  const at = dir();
  copyFileSync(source('rsa2048'), join(at, 'alice.asc'));
  writeFileSync(join(at, 'bob.pdf'), '%PDF-1.7');
  expect(() => shareHolders(at)).toThrow(`${join(at, 'bob.pdf')} holds no PGP key`);
  rmSync(join(at, 'bob.pdf'));
  mkdirSync(join(at, 'carol'));
  expect(() => shareHolders(at)).toThrow(join(at, 'carol'));
});

it('a missing directory means no share holders', () => {
  expect(shareHolders(join(dir(), 'none'))).toEqual([]);
});
