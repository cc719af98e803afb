import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { architectureOf, assertBuiltFor, assertRunsHere, readImageInputs } from '../../../src/image/index.js';
import { imageDigestOf, ownArchitecture } from '../../../src/schema/index.js';
import { assetsWith, locked } from '../../support/image/assets.js';

const OWN = ownArchitecture() ?? 'amd64';
const OTHER = OWN === 'amd64' ? 'arm64' : 'amd64';
const dir = mkdtempSync(join(tmpdir(), 'architecture-'));
afterAll(() => rmSync(dir, { recursive: true }));

function program(name: string, text: string): string {
  writeFileSync(join(dir, name), text, { mode: 0o755 });
  return join(dir, name);
}

describe('an image of arm64', () => {
  const engines = [
    locked('1.21.4', 'aa'),
    locked('1.19.0', 'bb'),
    { ...locked('1.21.4', 'cc'), platform: 'linux_arm64' },
  ];
  const inputs = (version: string, architecture: 'amd64' | 'arm64' | null) =>
    readImageInputs(assetsWith({ 'engines/lock.json': JSON.stringify({ engines }) }), 'machine', {
      name: 'vault',
      version,
      sha256: null,
      architecture,
    });

  test('has an engine, a base and a Node.js of its own', () => {
    const [usual, arm] = [inputs('1.21.4', null), inputs('1.21.4', 'arm64')];
    expect([usual, arm].map(architectureOf)).toEqual(['amd64', 'arm64']);
    expect(arm.engine.artefacts).toEqual(['cc']);
    expect(arm.machine?.base).not.toBe(usual.machine?.base);
    expect(arm.machine?.node).not.toBe(usual.machine?.node);
    expect(imageDigestOf(inputs('1.21.4', 'amd64'))).toBe(imageDigestOf(usual));
  });

  test.runIf(OWN === 'amd64')('is refused for a release that the lock has for amd64 only, with the command', () => {
    expect(() => inputs('1.19.0', 'arm64')).toThrow(
      expect.objectContaining({
        message: expect.stringContaining('no checksums of vault@1.19.0 for linux_arm64'),
        fix: expect.stringContaining('quorate engine add vault@1.19.0 --architecture arm64'),
      }),
    );
  });
});

describe('a program of the user’s own', () => {
  test('is refused for machines of another processor', async () => {
    await assertBuiltFor(process.execPath, OWN);
    await expect(assertBuiltFor(process.execPath, OTHER)).rejects.toMatchObject({
      code: 'QRT-PLATFORM',
      message: expect.stringContaining(`expected a binary for ${OTHER}, received one for ${OWN}`),
    });
  });

  test('may be a script, or shorter than a header', async () => {
    await expect(
      assertBuiltFor(program('script', '#!/bin/sh\nexec true "$@" # anything\n'), OTHER),
    ).resolves.toBeUndefined();
    await expect(assertBuiltFor(program('empty', ''), OTHER)).resolves.toBeUndefined();
  });
});

test('machines of another processor are refused on this computer, unless their engine runs here', async () => {
  const { signal } = new AbortController();
  await assertRunsHere(program('runs', '#!/bin/sh\n'), OTHER, signal);
  await expect(assertRunsHere(program('fails', '#!/bin/sh\nexit 126\n'), OTHER, signal)).rejects.toMatchObject({
    code: 'QRT-PLATFORM',
    fix: expect.stringContaining('architecture'),
  });
});
