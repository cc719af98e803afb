import fc from 'fast-check';
import { expect, test } from 'vitest';
import { decide, STAGES } from '../../../src/cluster/plan/decide.js';
import type { Stage } from '../../../src/cluster/plan/decision.js';
import { effectsOf, valuesOf } from '../../../src/cluster/plan/effects.js';
import { runs } from '../../support/property/arbitraries.js';
import { SUNNY } from '../../support/property/sim/faults.js';
import { stopProcess } from '../../support/property/sim/process.js';
import { type Stack, Terraform } from '../../support/property/sim/terraform.js';
import { pass } from '../../support/property/sim/time.js';
import { World } from '../../support/property/sim/world.js';

const VERSIONS = { vault: '1.21.1', openbao: '2.5.5' };

const cases = fc.record({
  engine: fc.constantFrom('vault' as const, 'openbao' as const),
  seal: fc.constantFrom('transit' as const, 'shamir' as const),
  change: fc.constantFrom(
    'machine lost',
    'data damaged',
    'engine stopped',
    'engine hung',
    'option',
    'state lost',
    'image',
    'size',
    'non-voters',
    'seal',
  ),
  settings: fc.record({
    cleanupDeadServers: fc.boolean(),
    deadServerLastContactThreshold: fc.constantFrom(600, 86_400),
    lastContactThreshold: fc.constantFrom(1, 10, 600),
    maxTrailingLogs: fc.constantFrom(1, 1_000, 50_000),
    minQuorum: fc.constantFrom(3, 7),
    serverStabilizationTime: fc.constantFrom(1, 10, 1_800),
  }),
});

test('whatever was set manually in autopilot, one deploy converges, and every step changes what its plan expects', () => {
  const checked = new Set<string>();
  const property = fc.property(cases, ({ engine, seal, change, settings }) => {
    const world = new World(engine, seal, 5);
    const terraform = new Terraform(world);
    let pending: { step: string; name: string; to: string }[] = [];
    const spy: Stage = (ctx) => {
      const values = valuesOf(ctx.observed);
      pending = pending.filter(({ name, to }) => values.get(name) !== to);
      const decision = decide(ctx.desired, ctx.observed, ctx.capabilities, ctx.now, STAGES);
      for (const { step } of decision.kind === 'steps' ? decision.steps : []) {
        const effects = step.type === 'wait' ? [] : effectsOf(ctx.observed, step, ctx);
        if (effects.length > 0) checked.add(step.type);
        pending.push(...effects.map((effect) => ({ step: step.type, ...effect })));
      }
      return decision;
    };
    const deploy = (stack: Stack) =>
      expect([terraform.deploy(stack, SUNNY, [spy]), world.violations, pending]).toEqual(['done', [], []]);

    const stack: Stack = { size: 3, version: VERSIONS[engine], generation: 1, defect: 'none', defective: 0 };
    deploy(stack);
    pass(world, 20_000);
    if (world.raft) world.raft.settings = settings;
    const standby = world.node(terraform.ids().find((id) => id !== world.raft?.leader) ?? '');
    if (['machine lost', 'data damaged', 'engine stopped'].includes(change)) {
      stopProcess(world, standby);
      world.fallen.add(standby.id);
    }
    if (change === 'machine lost') standby.machine = 'gone';
    standby.damaged = change === 'data damaged';
    standby.hangs = change === 'engine hung';
    standby.restartNeeded = change === 'option';
    if (change === 'state lost') terraform.forget(standby.id);
    deploy({
      ...stack,
      ...(change === 'image' && { generation: 2, hook: 'yes' }),
      ...(change === 'non-voters' && engine === 'openbao' && { followers: 1 }),
      ...(change === 'size' && { size: 5 }),
      ...(change === 'seal' && { seal: seal === 'shamir' ? 'transit' : 'shamir' }),
    });
  });
  fc.assert(property, { numRuns: runs(50), seed: 20_261_230 });
  // The model has no engine settings and no peer seal. The projection of every other step changes only Quorate's records.
  expect([...checked].toSorted().join(' ')).toBe(
    'admit configure confirm-keys demote follow hold hook initialize join migrate-seal open promote record-seal release remove reset restart secure settle start sweep unseal wake withdraw',
  );
}, 300_000);
