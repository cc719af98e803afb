import type { Plan, PlannedStep } from '../../../src/cluster/model/plan.js';
import { describeStep } from '../../../src/schema/index.js';

/** A plan as lines of text: every step with its reason and the figures after it (law 12). */
export function explain(plan: Plan): readonly string[] {
  const risks = plan.risks.map((risk) => `risk ${risk.code}: ${risk.message}`);
  switch (plan.kind) {
    case 'nothing':
      return ['nothing to do', ...risks];
    case 'steps': {
      const ends = plan.outlook === null ? [] : [`then held, ${plan.outlook.code}: ${plan.outlook.message}`];
      return [...plan.steps.map(explainStep), ...ends, ...risks];
    }
    default:
      return [`${plan.kind}, ${plan.problem.code}: ${plan.problem.message}`, plan.problem.fix, ...risks];
  }
}

function explainStep({ step, phase, reason, voters, quorum, tolerance }: PlannedStep): string {
  return `${phase}: ${describeStep(step)}: ${reason} (voters ${voters}, quorum ${quorum}, tolerance ${tolerance})`;
}
