import type { Command, Option } from 'commander';

/** The page on the command line: every command with its arguments and options, as `--help` has them. */
export function commandsPage(program: Command): string {
  const common = commonOptions(program);
  return [
    '# Commands',
    '',
    'Run each as `npx quorate COMMAND`; `quorate help --all` lists them. Most commands that change a running cluster hold the',
    'lock, and resume after an interruption. For `deploy`, use `diff` in place of `--plan`.',
    '',
    'The options in the headings have these meanings:',
    '',
    ...common,
    '',
    ...visibleCommands(program).flatMap((command) => section(command, [], common)),
  ]
    .join('\n')
    .replace(/\n+$/, '\n');
}

const visibleCommands = (command: Command) =>
  command
    .createHelp()
    .visibleCommands(command)
    .filter((each) => each.name() !== 'help');

const visibleOptions = (command: Command) => command.options.filter(({ hidden }) => !hidden);

const allOptions = (command: Command): Option[] => [
  ...visibleOptions(command),
  ...visibleCommands(command).flatMap(allOptions),
];

/** The lines of options that several commands describe alike. A flag has at most one: its most frequent. */
function commonOptions(program: Command): string[] {
  const options = allOptions(program);
  const lines = options.map(optionLine);
  const uses = (option: Option) => lines.filter((line) => line === optionLine(option)).length;
  const repeated = options.filter((option) => uses(option) > 1).toSorted((a, b) => uses(a) - uses(b));
  return [...new Map(repeated.map((option) => [option.long, optionLine(option)])).values()].toSorted();
}

function optionLine({ flags, description, defaultValue }: Option): string {
  const absent = defaultValue === undefined || defaultValue === false || `${defaultValue}` === '';
  const text = description.replace(/^print (it|them|the \w+) as JSON$/, 'print the result as JSON');
  return `- \`${flags}\` ${text}${absent ? '' : ` (default: \`${defaultValue}\`)`}`;
}

function section(command: Command, parents: readonly string[], common: readonly string[]): string[] {
  const names = [...parents, command.name()];
  const operands = command.registeredArguments.map((argument) => {
    const name = `${argument.name()}${argument.variadic ? '…' : ''}`;
    return argument.required ? `<${name}>` : `[${name}]`;
  });
  const isCommon = (option: Option) => common.includes(optionLine(option));
  const options = visibleOptions(command);
  const shared = options.filter(isCommon).map(({ flags, mandatory }) => (mandatory ? flags : `[${flags}]`));
  const own = options.filter((option) => !isCommon(option)).map(optionLine);
  return [
    `#${'#'.repeat(names.length)} \`${[...names, ...operands, ...shared].join(' ')}\``,
    '',
    `${command.description()}.`.replace(/^./, (letter) => letter.toUpperCase()).replace(/\.\.$/, '.'),
    '',
    ...own,
    ...(own.length > 0 ? [''] : []),
    ...visibleCommands(command).flatMap((each) => section(each, names, common)),
  ];
}
