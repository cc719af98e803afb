import { test } from 'vitest';
import { SERVERS } from '../../support/labs/platform.js';
import { InitStack } from '../../support/mistakes/init-stack.js';
import type { Scenario } from './scenario.js';

/** One seeded sequence of mistakes. The shard `mistakes-init` has more. */
export function mistakes(scenario: Scenario, seed: number, engine: 'unchanged' | 'reverted'): void {
  if (SERVERS !== 'qemu')
    test(`the random mistakes of seed ${seed} cost nothing, with the engine ${engine}`, () =>
      new InitStack(scenario.team).play(seed, engine));
}
