import { Readable } from 'node:stream';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { type RehearsalRequest, rehearseTakeover } from '../../../../src/operations/adopt/preflight/rehearsal.js';
import { Isolation } from '../../../../src/sandbox/index.js';
import {
  type EngineName,
  minorOf,
  NEWEST_TESTED,
  ownArchitecture,
  QuorateError,
  TESTED_MINORS,
} from '../../../../src/schema/index.js';

vi.mock('../../../../src/operations/deploy/bake-image.js', () => ({
  acquireBinaries: async () => ({ path: 'vault' }),
}));
vi.mock('../../../../src/sandbox/isolation.js', async (original) => ({
  ...(await original<object>()),
  temporaryPaths: async () => ({}),
}));
afterEach(() => vi.restoreAllMocks());

const KMS = { type: 'awskms', region: 'eu-west-1', kms_key_id: 'key' };
const STATIC = { type: 'static', key_id: '1' };
const FOREIGN = { image: { architecture: ownArchitecture() === 'amd64' ? 'arm64' : 'amd64' } };

function takeover(release: string, stack: object, secret?: string) {
  const [name, version] = release.split('@');
  const snapshot = vi.fn(async () => Readable.from([]));
  const usual = { environment: 'prod', engine: { name, version }, image: { architecture: ownArchitecture() } };
  const request = {
    stack: { ...usual, seal: STATIC, ...stack },
    leader: { raft: { snapshot } },
    shares: [],
    secret,
    progress: () => undefined,
  };
  return { snapshot, notes: rehearseTakeover(request as unknown as RehearsalRequest) };
}

describe.each([
  ['another architecture', FOREIGN, 'key', 'on a Linux host with'],
  ['an instance role', { seal: KMS }, undefined, 'quorate keys credentials prod --id 1'],
  ['a proxy', { seal: KMS, proxy: {} }, 'profile', 'Migrate the installation to Shamir'],
  ['PKCS#11', { seal: { type: 'pkcs11' } }, 'PIN', 'Migrate the installation to Shamir'],
])('with %s, the rehearsal', (_, stack, secret, fix) => {
  test.each(['vault@1.19.5', 'openbao@2.7.3'])('is skipped for %s, whose minor release is tested', async (release) => {
    expect(await takeover(release, stack, secret).notes).toEqual([expect.stringMatching(/^Not rehearsed on a copy/)]);
  });

  test.each(['vault@1.15.6', 'openbao@2.4.4'])('is required for %s, before any snapshot', async (release) => {
    const { notes, snapshot } = takeover(release, stack, secret);
    await expect(notes).rejects.toMatchObject({
      code: 'QRT-ADOPT',
      message: expect.stringContaining(`not tested with ${release}`),
      fix: expect.stringContaining(fix),
    });
    expect(snapshot).not.toHaveBeenCalled();
  });
});

test.runIf(process.platform === 'linux').each(['QRT-FENCE', 'QRT-DISK-FULL'] as const)(
  'a sandbox that fails with %s stops only an untested release, with its own fix',
  async (code) => {
    vi.spyOn(Isolation, 'open').mockRejectedValue(new QuorateError(code, 'no sandbox', 'Allow it.'));
    expect(await takeover('vault@1.21.4', {}, 'key').notes).toEqual([expect.stringContaining('copy: no sandbox')]);
    await expect(takeover('vault@1.20.4', {}, 'key').notes).rejects.toMatchObject({
      code: 'QRT-ADOPT',
      fix: expect.stringMatching(/^Allow it\.\n.*a tested release \(1\.21, 2\.0\)/),
    });
  },
);

test('the refusal lists every fix at once, and never suggests a downgrade', async () => {
  await expect(takeover('vault@9.0.0', { ...FOREIGN, seal: KMS }).notes).rejects.toMatchObject({
    fix: expect.stringMatching(/^Run this command.*\n.*keys credentials.*\nNothing was changed\.$/),
  });
});

test.each<EngineName>(['vault', 'openbao'])('the newest tested release of %s counts as tested', (name) => {
  expect(TESTED_MINORS[name].at(-1)).toBe(minorOf(NEWEST_TESTED[name]));
});
