import { describe, expect, test } from 'vitest';
import { isMutating, type PlannedStep, quorumOf } from '../../../src/cluster/model/index.js';
import { noteObservation, plan } from '../../../src/cluster/plan/index.js';
import { engineCapabilities } from '../../../src/engine/index.js';
import { inShort } from '../../support/cluster/shorthand.js';
import { SUNNY } from '../../support/property/sim/faults.js';
import { observe } from '../../support/property/sim/observe.js';
import { type Stack, Terraform } from '../../support/property/sim/terraform.js';
import { pass } from '../../support/property/sim/time.js';
import { World } from '../../support/property/sim/world.js';

const SMALL: Stack = { size: 3, version: '1.19.0', generation: 1, defect: 'none', defective: 0 };
const ENGINES = [
  ['vault', '1.19.0', '1.21.1'],
  ['openbao', '2.4.4', '2.5.5'],
] as const;

describe.each(ENGINES)(
  'while nothing goes wrong, the steps that a plan of %s shows are the steps that are run (law 12)',
  (engine, from, to) => {
    const first: Stack = { ...SMALL, version: from };
    test.each([
      ['founding', first],
      ['scaling up', { ...first, size: 5 }],
      ['another image', { ...first, generation: 2 }],
      ['another version', { ...first, version: to, generation: 2 }],
      ['another version on more nodes', { ...first, version: to, generation: 2, size: 5 }],
    ] as const)('%s', (what, stack) => {
      const world = new World(engine, 'transit', 21);
      const terraform = new Terraform(world);
      if (what !== 'founding') expect(terraform.deploy(first, SUNNY)).toBe('done');
      pass(world, 3_600_000);
      const foreseen = foresee(world, terraform, stack);
      const before = world.log.length;
      expect(terraform.deploy(stack, SUNNY)).toBe('done');
      const done = world.log.slice(before).map((line) => line.replace(/^\d+ /, ''));
      expect(done.filter(isStep)).toEqual(foreseen.map(({ step }) => inShort(step)).map(anyCluster));
      const last = foreseen.at(-1);
      expect(last).toMatchObject({ voters: stack.size, quorum: quorumOf(stack.size) });
      expect(last?.tolerance).toBe(world.liveVoters().length - quorumOf(stack.size));
    });
  },
);

/** The mutating steps that are planned once the new machines are there and nothing else has happened. */
function foresee(world: World, terraform: Terraform, stack: Stack): readonly PlannedStep[] {
  terraform.createMachines(stack);
  const desired = terraform.desired(stack);
  const current = observe(world);
  const observed = { ...current, opState: noteObservation(current, world.now) };
  const planned = plan(desired, observed, engineCapabilities(desired.engine), world.now);
  expect(planned.kind).toBe('steps');
  if (planned.kind === 'steps') expect(planned.outlook).toBeNull();
  return planned.steps.filter(({ step }) => isMutating(step));
}

/** The log also has events that are no steps. */
function isStep(line: string): boolean {
  return !/ leads$|^wait /.test(line);
}

/** The id of a new cluster is not known beforehand. */
function anyCluster(line: string): string {
  return line.replace('confirm-keys future', 'confirm-keys cluster-1');
}
