import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type ClusterAccess, type ClusterSpec, NO_OP_STATE, OpStateStore } from '../../../../src/cluster/index.js';
import { openEnvironment } from '../../../../src/environment/index.js';
import { operate } from '../../../../src/operations/job/operate.js';
import { measured } from '../../../../src/operations/measure/measured.js';
import { clusterSettings } from '../../../../src/schema/resources/index.js';
import type { Step } from '../../../../src/schema/steps/convergence.js';

let dir: string;
beforeEach(async () => {
  dir = await mkdtemp(path.join(tmpdir(), 'measured-'));
});
afterEach(() => rm(dir, { recursive: true, force: true }));

const member = (id: string) => ({ machine_id: id, slot: 'a', zone: 'z', address: '127.64.206.9', image: 'sha256:0' });
const settings = clusterSettings.parse({});
const specWith = (id: string) =>
  ({
    name: 'vault',
    engine: { name: 'vault', version: '1.21.1' },
    balancer_address: '127.64.206.8',
    settings,
    members: { a: member(id) },
  }) as unknown as ClusterSpec;

/** Access to a cluster without machines. Every use is counted. */
function accessCounting(uses: string[]): ClusterAccess {
  return {
    platform: {
      machines: async () => {
        uses.push('machines');
        return [];
      },
    },
  } as unknown as ClusterAccess;
}

const JOIN: Step = { type: 'join', node: 'a-new', leader: 'a-old', nonVoter: false };

async function deploy(id: string, convergence: (follow: (step: Step) => void, abort: () => void) => Promise<void>) {
  const environment = openEnvironment(dir, 'lab');
  await new OpStateStore(environment.store).write({ ...NO_OP_STATE, established: ['a-old'] });
  const abort = new AbortController();
  const uses: string[] = [];
  const lines: string[] = [];
  const progress = (line: string) => lines.push(line);
  const outcome = await operate(environment, 'deploy', abort.signal, (operation) =>
    measured({ environment, access: accessCounting(uses), spec: specWith(id), operation, progress }, (follow) =>
      convergence(follow, () => abort.abort(new Error('abandoned'))),
    ),
  ).then(
    () => 'done',
    (error: Error) => error.message,
  );
  return { outcome, uses, lines, reports: await environment.store.list('reports/') };
}

test('a deploy that changes no member observes nothing and writes no report', async () => {
  expect(await deploy('a-old', async (follow) => follow(JOIN))).toEqual({
    outcome: 'done',
    uses: [],
    lines: [],
    reports: [],
  });
});

test('a deploy that runs no step is not measured', async () => {
  expect(await deploy('a-new', async () => undefined)).toMatchObject({ uses: [], reports: [] });
});

test('a measurement that cannot start does not fail the deploy, and the report says why', async () => {
  const { outcome, lines, reports } = await deploy('a-new', async (follow) => follow(JOIN));
  expect(outcome).toBe('done');
  expect(reports.map((key) => path.extname(key))).toEqual(['.html', '.json']);
  expect(lines[0]).toMatch(/^renewed vault 1\.21\.1: 1 machine replaced, write gap not measured/);
});

test('a failed convergence fails with its own error and is reported too', async () => {
  const { outcome, reports } = await deploy('a-new', async (follow) => {
    follow(JOIN);
    throw new Error('no leader');
  });
  expect([outcome, reports.length]).toEqual(['no leader', 2]);
});

test('an abort ends the deploy at once, without a report', async () => {
  let aborted = 0;
  const { outcome, reports } = await deploy('a-new', async (follow, abort) => {
    follow(JOIN);
    aborted = performance.now();
    abort();
    throw new Error('abandoned');
  });
  expect([outcome, reports]).toEqual(['abandoned', []]);
  expect(performance.now() - aborted).toBeLessThan(30_000);
});
