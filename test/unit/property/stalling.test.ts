import { describe, expect, test } from 'vitest';
import { STAGES } from '../../../src/cluster/plan/decide.js';
import { SUNNY } from '../../support/property/sim/faults.js';
import { stopProcess } from '../../support/property/sim/process.js';
import { type Stack, Terraform } from '../../support/property/sim/terraform.js';
import { pass } from '../../support/property/sim/time.js';
import { World } from '../../support/property/sim/world.js';

const CASES = (
  [
    ['vault', '1.21.1'],
    ['openbao', '2.5.5'],
  ] as const
).flatMap((release) => [1, 2, 3].map((seed) => [...release, seed] as const));

/** A cluster that has lost a standby, whose replacement stalls as soon as it votes. */
function withStallingReplacement(engine: 'vault' | 'openbao', version: string, seed: number) {
  const world = new World(engine, 'transit', seed);
  const terraform = new Terraform(world);
  const stack: Stack = { size: 3, version, generation: 1, defect: 'none', defective: 0 };
  expect(terraform.deploy(stack, SUNNY)).toBe('done');
  const lost = world.node(world.voters().find((id) => id !== world.raft?.leader) ?? '');
  stopProcess(world, lost);
  lost.machine = 'gone';
  terraform.createMachines(stack);
  const replacement = world.node(terraform.ids().find((id) => !world.voters().includes(id)) ?? '');
  replacement.stallsUntil = Number.POSITIVE_INFINITY;
  return { world, terraform, stack, replacement };
}

describe('a replacement that stalls', () => {
  test.each(CASES)('never costs %s %s its leader (seed %d)', (engine, version, seed) => {
    const { world, terraform, stack, replacement } = withStallingReplacement(engine, version, seed);
    const { leader, leaderSince } = world.raft ?? {};
    terraform.deploy(stack, SUNNY);
    pass(world, 30_000);
    expect(world.violations).toEqual([]);
    expect(world.raft).toMatchObject({ leader, leaderSince });
    replacement.stallsUntil = 0;
    expect(terraform.deploy(stack, SUNNY)).toBe('done');
    expect(world.liveVoters()).toHaveLength(3);
  });

  test('is removed again when it got its vote without passing verification', () => {
    const { world, terraform, stack, replacement } = withStallingReplacement('vault', '1.21.1', 1);
    // A leader that has just been elected cannot delay promotions.
    if (world.raft) world.raft.leaderSince = world.now;
    expect(terraform.deploy(stack, SUNNY)).toBe('QRT-GATE-FAILED');
    expect(world.log.at(-1)).toContain('It was removed again');
    expect(world.voters()).toHaveLength(2);
    expect(world.voters()).not.toContain(replacement.id);
    expect(world.violations).toEqual([]);
  });

  test('is noticed by the model when the dead voter stays', () => {
    const { world, terraform, stack } = withStallingReplacement('vault', '1.21.1', 1);
    terraform.deploy(
      stack,
      SUNNY,
      STAGES.filter(({ name }) => name !== 'removeDead'),
    );
    expect(world.violations).toEqual([expect.stringMatching(/^law 3 .* joins while the dead/)]);
  });
});
