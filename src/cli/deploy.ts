import { Command, Option } from 'commander';
import { type CommandIO, processIO } from '../lib/index.js';
import { deploy, destroy } from './deploy/phases.js';
import type { DeployOptions } from './deploy/request.js';
import { EXIT, runCommand, withExitCodes } from './exit.js';
import { addVariableOptions, detailsOption } from './review-options.js';

const HELP = `
The stack is synthesized and planned, and the plan is reviewed as \`quorate diff\` does. What the review blocks is not
applied; anything else is applied after a "yes" on the terminal, or at once with --auto-approve.

With --approved FILE only what was approved is applied: FILE is the review, written by \`quorate review --stack ENV
--format json\`. If the new plan does the same, that very plan is applied, else nothing is, and the difference is shown.
After a review with --against, the stack must be the reviewed one, and its plan may do nothing more or worse.
The reviewed branch could have forged FILE, so on a terminal the real plan's review is shown, and needs a "yes" too.

Ctrl-C asks Terraform to stop: it finishes or undoes what it is doing and saves the state. Deploy again to continue.

Exit codes: 0 applied or nothing to do, 1 planning or applying failed, 4 refused by the review, 64 wrong usage.`;

/** `quorate deploy ENV`: plan, review, confirmation, apply; with no cdktf-cli. */
export function deployCommand(io: CommandIO = processIO): Command {
  return addVariableOptions(new Command('deploy'))
    .argument('<environment>', 'stack of the project, for example lab')
    .option('--auto-approve', 'apply without asking', false)
    .option('--approved <file>', 'apply only if the changes are those of this approved review (JSON)')
    .option('--ack <file>', "acknowledged findings (default: the default branch's review-acknowledgements.json)")
    .option('--rebuild-state', "Terraform's state is lost permanently: move the cluster to new machines", false)
    .option('--allow-older', 'deploy although a newer Quorate made the last deploy', false)
    .addOption(localOption())
    .addOption(detailsOption())
    .addOption(new Option('--post <where>', 'post the result to the pull request').choices(['github']))
    .option('--json', 'print the result as JSON; needs --auto-approve or --approved', false)
    .addHelpText('after', HELP)
    .action((name: string, options: DeployOptions) => runCommand(io, EXIT.failed, () => deploy(io, name, options)));
}

/** `quorate destroy ENV`: destroys everything in the stack, on any platform. */
export function destroyCommand(io: CommandIO = processIO): Command {
  const command = addVariableOptions(new Command('destroy'))
    .argument('<environment>', 'stack of the project, for example lab')
    .option('--auto-approve', 'destroy without asking', false)
    .addOption(localOption())
    .addOption(detailsOption())
    .option('--json', 'print the result as JSON; needs --auto-approve', false)
    .action((name: string, options: DeployOptions) => runCommand(io, EXIT.failed, () => destroy(io, name, options)));
  return withExitCodes(command, { 0: 'destroyed, or there was nothing', 1: 'refused or failed' });
}

function localOption(): Option {
  return new Option('--local', "the stack's local copy ENV-rehearsal, in containers on this host");
}
