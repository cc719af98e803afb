import type { Command } from 'commander';

/** The page on the command line: every command with its arguments and options, as `--help` has them. */
export function commandsPage(program: Command): string {
  return [
    '# Commands',
    '',
    '`npx quorate COMMAND --help` prints the same. Most commands that change a running cluster have `--plan`, which shows the steps and changes',
    'nothing, and `--json`; they hold the lock, and resume after an interruption. There is no `--plan` for `deploy` (use `diff`),',
    '`destroy`, `down`, `heal`, `unseal`, `pause` and `resume`, nor for `upgrade`, `rename`, `store move` and `keys credentials`.',
    '',
    ...program.commands.flatMap((command) => section(command, 'quorate', '##')),
  ]
    .join('\n')
    .replace(/\n+$/, '\n');
}

function section(command: Command, before: string, level: string): string[] {
  const name = `${before} ${command.name()}`;
  const operands = command.registeredArguments.map((argument) => {
    const said = `${argument.name()}${argument.variadic ? '…' : ''}`;
    return argument.required ? ` <${said}>` : ` [${said}]`;
  });
  const options = command.options
    .filter(({ hidden }) => !hidden)
    .map(({ flags, description, defaultValue }) => {
      const absent = defaultValue === undefined || defaultValue === false || `${defaultValue}` === '';
      return `- \`${flags}\` ${description}${absent ? '' : ` (default: \`${defaultValue}\`)`}`;
    });
  return [
    `${level} ${name}${operands.join('')}`.replaceAll(/[<>[\]]/g, '\\$&'),
    '',
    `${command.description()}.`.replace(/^./, (letter) => letter.toUpperCase()).replace(/\.\.$/, '.'),
    '',
    ...options,
    ...(options.length > 0 ? [''] : []),
    ...command.commands.flatMap((each) => section(each, name, `${level}#`)),
  ];
}
