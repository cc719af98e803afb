import { Command } from 'commander';
import { forJobLog, processIO, wrap } from '../lib/index.js';
import { render, renderOptionsFor } from '../review/index.js';
import { noteHolders } from './deploy/planned-resources.js';
import { addReportOptions, type ReportOptions } from './review-options.js';
import { reviewStack } from './review-run.js';

/** `quorate diff ENV`: plan and review in the terminal, in one step. */
export function diffCommand(): Command {
  const command = new Command('diff').argument('<environment>', 'stack of the project, for example lab');
  return addReportOptions(command)
    .addHelpText(
      'after',
      '\nExit codes: 0 nothing to do, 2 changes, 3 needs approval or cannot tell, 4 blocked, 1 failed.',
    )
    .action(async (name: string, options: ReportOptions) => {
      const { plan, review } = await reviewStack(name, options, processIO, processIO.interactive);
      plan.dispose();
      const colour = process.stdout.isTTY === true && !process.env['NO_COLOR'];
      const text = await render(review, 'terminal', { ...renderOptionsFor(options), colour });
      process.stdout.write(forJobLog(wrap(text, processIO.columns)));
      await noteHolders(processIO, plan);
      process.exitCode = review.exit_code;
    });
}
