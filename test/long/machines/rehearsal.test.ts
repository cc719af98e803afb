import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { type StatusReport, statusReport } from '../../../src/schema/index.js';
import { prodLab } from '../../support/aws/prod-lab.js';
import { HAS_MACHINES } from '../../support/drivers/nspawn/has-machines.js';
import type { Lab, Outcome } from '../../support/labs/lab.js';

const drilled = z.object({
  struck: z.array(z.string()),
  leader_ms: z.number(),
  writes: z.object({ writes: z.number(), lost: z.number() }),
});

describe.runIf(HAS_MACHINES)('the stack prod, rehearsed on this computer', () => {
  let lab: Lab;
  let rehearsal: string;
  let deployed: Outcome;
  let before: StatusReport;

  const status = async (): Promise<StatusReport> =>
    statusReport.parse(JSON.parse((await lab.quorate(['status', rehearsal, '--json'])).stdout));
  const drill = async (...args: readonly string[]) => {
    const [kind = '', ...rest] = args;
    const done: Outcome = await lab.quorate(['drill', kind, rehearsal, ...rest, '--json']);
    expect(done.exitCode, done.text).toBe(0);
    return drilled.parse(JSON.parse(done.stdout));
  };
  const inZone = (zone: string) => before.nodes.filter((node) => node.zone === zone).map(({ id }) => id);

  beforeAll(async () => {
    ({ lab } = prodLab('prod'));
    rehearsal = `${lab.environment}-rehearsal`;
    deployed = await lab.quorate(['deploy', lab.environment, '--local', '--auto-approve']);
    expect(deployed.exitCode, deployed.text).toBe(0);
    before = await status();
  });
  afterAll(async () => {
    await lab.quorate(['down', rehearsal, '--force']);
    await lab.remove();
  });

  test('has five voters in the three zones of production, and two of them may fail', () => {
    expect(before).toMatchObject({ healthy: true, voters: 5, quorum: 3, failure_tolerance: 2, problems: [] });
    expect(before.nodes.map(({ slot, zone }) => [slot, zone])).toEqual([
      ['a', 'eu-west-1a'],
      ['b', 'eu-west-1b'],
      ['c', 'eu-west-1c'],
      ['d', 'eu-west-1a'],
      ['e', 'eu-west-1b'],
    ]);
  });

  test('is a separate environment: the real one is unchanged', async () => {
    expect(existsSync(path.join(lab.dir, '.quorate', rehearsal, 'terraform.tfstate'))).toBe(true);
    expect(existsSync(lab.store)).toBe(false);
    expect(deployed.text).toContain(`npx quorate keys root ${rehearsal}`);
    expect(deployed.text).not.toContain('Back up');
  });

  test('survives a power loss of a whole zone by itself, without losing an acknowledged write', async () => {
    const seen = await drill('failover', '--zone', 'eu-west-1a');
    expect([...seen.struck].sort()).toEqual([...inZone('eu-west-1a')].sort());
    expect(seen.writes.lost).toBe(0);
    expect(await status()).toMatchObject({ healthy: true, voters: 5, failure_tolerance: 2 });
  });

  test('survives that the zone of the leader is cut off, without losing an acknowledged write', async () => {
    const { leader } = await status();
    const seen = await drill('partition');
    expect(seen.struck).toContain(leader);
    expect(seen.writes.lost).toBe(0);
    const after = await status();
    expect(after).toMatchObject({ healthy: true, voters: 5, cluster_id: before.cluster_id });
    expect(after.nodes.map(({ id }) => id)).toEqual(before.nodes.map(({ id }) => id));
  });

  test('is destroyed without opening the real environment', async () => {
    const unreadable = path.join(lab.store, 'cluster/spec');
    mkdirSync(path.dirname(unreadable), { recursive: true });
    writeFileSync(unreadable, 'whoever reads this fails');
    const destroyed = await lab.quorate(['destroy', lab.environment, '--local', '--auto-approve']);
    const left = readdirSync(lab.store, { recursive: true });
    rmSync(lab.store, { recursive: true });
    expect(destroyed.exitCode, destroyed.text).toBe(0);
    expect(left).toEqual(['cluster', 'cluster/spec']);
    expect((await lab.quorate(['status', rehearsal])).text).toContain('QRT-NOT-DEPLOYED');
  });
});
