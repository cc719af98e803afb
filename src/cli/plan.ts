import type { Command } from 'commander';
import {
  assertCurrentStore,
  assertOwnStore,
  environmentOf,
  notDeployed,
  observeWithSettings,
} from '../environment/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import { paintFor } from '../schema/index.js';
import { EXIT, environmentCommand, runCommand, withExitCodes } from './exit.js';
import { type PlanReport, planReportOf } from './plan/report.js';
import { renderPlan } from './render/plan.js';

/** Exit code of a plan: scripts tell "nothing to do" from "a deploy would work" from "a deploy would stop". */
export const PLAN_EXIT: Readonly<Record<PlanReport['outcome'], number>> = { nothing: 0, steps: 2, held: 1, refused: 1 };

/** `quorate plan ENV`: what the next deploy would do to the membership. Changes nothing. */
export function planCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('plan')
    .description('show the steps that bring the cluster to what the stack declares; changes nothing')
    .option('--json', 'print the plan as JSON', false)
    .addHelpText(
      'after',
      '\nThis compares the cluster with the last deploy; `npx quorate diff ENVIRONMENT` plans a change of the stack.',
    )
    .action((name: string, { json }: { json: boolean }) =>
      runCommand(io, EXIT.failed, async () => {
        const environment = environmentOf(io.cwd, name);
        await assertOwnStore(environment);
        const observed = await observeWithSettings(environment);
        if (!observed) throw notDeployed(environment);
        await assertCurrentStore(environment, observed.observation);
        const report = planReportOf(observed.spec, observed.observation, Date.now(), observed.namespaces);
        io.print(json ? JSON.stringify(report, null, 2) : renderPlan(report, paintFor(io.interactive, io.env)));
        return PLAN_EXIT[report.outcome];
      }),
    );
  return withExitCodes(command, { 0: 'nothing to do', 1: 'held, refused or failed', 2: 'there are steps to take' });
}
