import { beforeEach, expect, test, vi } from 'vitest';
import { NotServing } from '../../../src/sandbox/sandbox.js';
import { versionTrial } from '../../../src/sandbox/version-trial.js';
import { QuorateError } from '../../../src/schema/index.js';

/** What fails where: `probe`, `seal` and `checks` on the local host, and a machine by its id. */
const world = vi.hoisted(() => ({ fails: {} as Record<string, Error>, machines: ['a', 'b'], ranOn: [] as string[] }));
const reach = vi.hoisted(() => async (what: string) => {
  if (world.fails[what]) throw world.fails[what];
});

vi.mock('../../../src/cluster/index.js', () => ({
  ensureLocal: async () => undefined,
  runtimeConfigurationOf: (spec: unknown) => spec,
}));
vi.mock('../../../src/environment/index.js', () => ({ engineBinary: async () => ({ isFromImage: true }) }));
vi.mock('../../../src/sandbox/isolation.js', () => ({ probeSandbox: () => reach('probe'), PLUGINS: '' }));
vi.mock('../../../src/sandbox/trial-checks.js', () => ({
  releaseOf: () => 'openbao 90.1.1',
  checkCopy: (_: unknown, __: unknown, { progress }: { progress(line: string): void }) =>
    reach('checks').then(() => progress('it is active on the copy')),
}));
vi.mock('../../../src/sandbox/machine/candidates.js', () => ({ newMachines: async () => world.machines }));
vi.mock('../../../src/sandbox/machine/host.js', () => ({
  openOnMachine: async (_: unknown, __: unknown, { machine }: { machine: string }) => {
    await reach(machine);
    return { machine, enclosure: { close: async () => undefined }, next: { isFromImage: true }, current: null };
  },
}));
vi.mock('../../../src/sandbox/cluster-copy.js', () => ({
  sharesForCopy: async () => [],
  ClusterCopy: {
    async restore(_: unknown, __: unknown, { host }: { host?: { machine: string } }, onInitialized?: () => void) {
      if (!host) await reach('seal');
      onInitialized?.();
      world.ranOn.push(host?.machine ?? 'here');
      return { close: async () => undefined };
    },
  },
}));

const error = (code: `QRT-${string}`, message: string = code) => new QuorateError(code, message, '');

beforeEach(() => void Object.assign(world, { machines: ['a', 'b'], ranOn: [] }));

/** Tries a patch release that may proceed without a copy. Returns the progress. */
async function tried(fails: typeof world.fails, isRequired = false): Promise<string> {
  world.fails = fails;
  const lines: string[] = [];
  const seal = { type: 'transit', address: 'https://seal.invalid' };
  const spec = { environment: 'prod', engine: { name: 'openbao', version: '90.1.1' }, seal };
  const ctx = {
    spec,
    from: isRequired ? undefined : '90.1.0',
    signal: new AbortController().signal,
    progress: (line: string) => void lines.push(line),
  };
  await versionTrial({ paths: {} } as never, async () => [])({} as never, ctx as never);
  return lines.join('\n');
}

test.each([
  ['here when it can', {}, 'here'],
  ['on a machine without a local sandbox', { probe: error('QRT-FENCE') }, 'a'],
  ['on a machine without disk space here', { seal: error('QRT-DISK-FULL') }, 'a'],
  ['on a machine without a route to the seal', { seal: new NotServing('no route') }, 'a'],
  ['on the next machine when one is not isolated', { probe: error('QRT-FENCE'), a: error('QRT-TRIAL-MACHINE') }, 'b'],
])('the trial runs %s', async (_, fails, host) => {
  expect(await tried(fails)).toContain('is active on the copy');
  expect(world.ranOn).toEqual([host]);
});

test.each(['QRT-TRIAL-MACHINE', 'QRT-DISK-FULL'] as const)(
  '%s on every machine holds a patch release',
  async (code) => {
    await expect(tried({ probe: error('QRT-FENCE'), a: error(code), b: error(code) })).rejects.toMatchObject({ code });
  },
);

test('where machines run no trial either, the notice has both reasons', async () => {
  const fails = { probe: error('QRT-FENCE', 'no namespaces'), a: error('QRT-FENCE', 'a is a plain process') };
  expect(await tried(fails)).toContain('was not tried on a copy (no namespaces; and a is a plain process)');
  expect(world.ranOn).toEqual([]);
});

test('an unreachable seal stays an error where no machine can take over', async () => {
  const fails = { seal: new NotServing('no route'), a: error('QRT-FENCE') };
  await expect(tried(fails)).rejects.toMatchObject({ code: 'QRT-DRILL' });
});

test('a required trial does not pass without the current engine to compare with', async () => {
  await expect(tried({}, true)).rejects.toMatchObject({ code: 'QRT-VERSION-PAIR-UNKNOWN' });
  expect(world.ranOn).toEqual([]);
});

test('a copy that fails during the checks is neither repeated elsewhere nor skipped', async () => {
  await expect(tried({ checks: error('QRT-FENCE') })).rejects.toMatchObject({ code: 'QRT-FENCE' });
  expect(world.ranOn).toEqual(['here']);
});
