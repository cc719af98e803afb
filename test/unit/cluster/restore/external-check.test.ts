import { Readable } from 'node:stream';
import { afterEach, expect, test, vi } from 'vitest';
import { ExternalCheck } from '../../../../src/cluster/restore/external/check.js';
import { openStored } from '../../../../src/cluster/snapshots/stored.js';
import { QuorateError } from '../../../../src/schema/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { archiveOf } from '../../../support/snapshots/archive.js';
import { stateOf } from '../../../support/snapshots/storage.js';

// A real cluster cannot be made to fail in the check alone.
vi.mock('../../../../src/cluster/snapshots/stored.js');
vi.mock('../../../../src/cluster/steps/context.js');
vi.mock('../../../../src/cluster/mounts.js', async (original) => ({
  ...(await original<object>()),
  allMounts: async () => [{ namespace: '', path: 'devices/', type: 'pki', uuid: 'u' }],
}));
afterEach(() => void vi.useRealTimers());

function setUp(put: () => Promise<void> = async () => undefined) {
  vi.mocked(openStored).mockImplementation(async (_, id) =>
    Readable.from(await archiveOf(1, `${stateOf({ [id === 'safety' ? 'logical/u/revoked/0a' : 'other']: 'x' })}`)),
  );
  const lines: string[] = [];
  const context = {
    access: { store: { list: async () => [], put }, logins: { connect: async () => ({}) } },
    spec: spec(THREE),
    signal: new AbortController().signal,
    progress: (line: string) => lines.push(line),
  } as unknown as ConstructorParameters<typeof ExternalCheck>[0];
  return { lines, check: new ExternalCheck(context, { id: 'old', taken: 'then' }, 'safety') };
}
const FOUND = { effects: [{ mount: 'devices/', names: ['0a'] }], not_compared: null };

test('a comparison that hangs delays the restore by two seconds, and is repeated after it', async () => {
  const { check } = setUp();
  vi.mocked(openStored).mockReturnValueOnce(new Promise(() => undefined));
  vi.useFakeTimers();
  const restored = check.before(async () => 'restored');
  await vi.advanceTimersByTimeAsync(2_000);
  expect(await restored).toBe('restored');
  vi.useRealTimers();
  expect(await check.finish()).toMatchObject(FOUND);
});

test('a comparison that fails stops no restore, and the mounts that may be affected are named', async () => {
  const { check } = setUp();
  vi.mocked(openStored).mockImplementation(async () => Readable.from(Buffer.from('no archive')));
  expect(await check.before(async () => 'restored')).toBe('restored');
  const { effects, not_compared } = await check.finish();
  expect(not_compared).toContain('damaged');
  expect(effects[0]).toMatchObject({ mount: 'devices/', count: null });
});

test('a store that rejects the record stops no restore, and the result still has the serial numbers', async () => {
  const { check, lines } = setUp(() => Promise.reject(new Error('access denied')));
  await check.before(async () => 'restored');
  expect(await check.finish()).toMatchObject(FOUND);
  expect(lines.join()).toContain('access denied');
});

test('a restore that ends by asking for shares prints the effects first', async () => {
  const { check, lines } = setUp();
  const error = new QuorateError('QRT-UNSEAL-NEEDED', 'sealed', 'Unseal.');
  await expect(check.before(() => Promise.reject(error))).rejects.toBe(error);
  expect(lines.join()).toContain('devices/: certificates that were revoked');
});
