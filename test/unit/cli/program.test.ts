import { CommanderError } from 'commander';
import { expect, onTestFinished, test, vi } from 'vitest';
import { programFor } from '../../../src/cli/program.js';

const COMMANDS = [
  'init',
  'deploy',
  'status',
  'env',
  'down',
  'completion',
  'login',
  'exec',
  'diff',
  'upgrade',
  'reboot',
  'plan',
  'watch',
  'snapshot',
  'monitor',
  'drill',
  'compact',
  'connect',
  'lab',
  'rehearse',
  'adopt',
  'rename',
  'destroy',
  'doctor',
  'logs',
  'support',
  'heal',
  'secret',
  'restore',
  'recover',
  'rollback',
  'failover',
  'pause',
  'resume',
  'node',
  'configure',
  'keys',
  'unseal',
  'certs',
  'evidence',
  'store',
  'review',
  'permissions',
  'image',
  'engine',
  'provider',
];

test('without the name of a command, all are listed and none is loaded', async () => {
  expect((await programFor([])).commands.map((command) => command.name())).toEqual(COMMANDS);
  expect((await programFor(['--help'])).commands).toHaveLength(COMMANDS.length);
  for (const name of ['no-such-command', 'constructor']) {
    expect((await programFor([name])).commands).toHaveLength(COMMANDS.length);
  }
  for (const first of ['--version', '--help']) {
    expect((await programFor([first])).commands.flatMap(({ options }) => options)).toEqual([]);
  }
});

test('`help COMMAND` describes that command', async () => {
  const [command] = (await programFor(['help', 'status'])).commands;
  expect(command?.helpInformation()).toMatch(/<environment>\n\nshow the cluster.*--watch/s);
});

test.each(COMMANDS)('%s is loaded alone, and its help states its exit codes', async (name) => {
  const program = await programFor([name]);
  expect(program.commands.map((command) => command.name())).toEqual([name]);
  const [command] = program.commands;
  const leaves = command?.commands.length ? command.commands : [command];
  for (const leaf of leaves) {
    let help = '';
    leaf?.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
    expect(help).toMatch(/Exit codes: 0 /);
  }
});

test.each([
  [['status'], 'commander.missingArgument'],
  [['status', 'lab', 'more'], 'commander.excessArguments'],
  [['status', 'lab', '--no-such-option'], 'commander.unknownOption'],
  [['env', 'lab', '--shell', 'tcsh'], 'commander.invalidArgument'],
  [['restore', 'lab'], 'commander.missingMandatoryOptionValue'],
  [['monitor', 'lab', '--out', 'x', '--manual', 'file:///docs'], 'commander.invalidArgument'],
  [['init', '--auto-approve'], 'commander.unknownOption'],
  [['reboot', 'prod', '--run', ''], 'commander.invalidArgument'],
  [['heal', 'prod', '--reboot'], 'commander.error'],
  [['no-such-command'], 'commander.unknownCommand'],
])('%j is refused before anything is done', async (args, code) => {
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const failure = await (await programFor(args)).parseAsync(args, { from: 'user' }).catch((error: unknown) => error);
  expect(failure).toBeInstanceOf(CommanderError);
  expect(failure).toMatchObject({ code });
  expect(stderr).toHaveBeenCalled();
  stderr.mockRestore();
});

test('the help fits a screen of 80 by 24, and lists a dozen commands that exist', async () => {
  const help = (await programFor(['--help'])).helpInformation();
  expect(help).toMatch(/^(.{0,80}\n){1,23}$/);
  expect(help.match(/(?<=^ {2})\S+/gm)?.filter((name) => COMMANDS.includes(name))).toHaveLength(12);
});

test.each([
  ['deploy prod --yes', 'autoApprove'],
  ['destroy prod --yes', 'autoApprove'],
  ['down prod --auto-approve', 'yes'],
  ['recover quorum prod --auto-approve', 'yes'],
])('%s is confirmed', async (line, option) => {
  const program = await programFor(line.split(' '));
  program.hook('preAction', (_, command) => Promise.reject(command.opts()));
  await expect(program.parseAsync(line.split(' '), { from: 'user' })).rejects.toMatchObject({ [option]: true });
});

test('the full help begins with the commands of a first cluster, and has no list without a topic', async () => {
  const help = (await programFor(['help', '--all'])).helpInformation();
  expect(help).toMatch(/Begin here:\n {2}init .*\n {2}deploy .*\n {2}status .*\n {2}env .*\n {2}down .*\nEvery day:/s);
  expect(help).not.toContain('Commands:');
});

test('on Windows every command but review says to use WSL 2', async () => {
  const system = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
  onTestFinished(() => system.mockRestore());
  await expect(programFor(['deploy', 'prod'])).rejects.toMatchObject({ code: 'QRT-PLATFORM', fix: 'Use WSL 2.' });
  for (const args of [['review', 'plan.json'], ['help', 'deploy'], ['--version']])
    expect((await programFor(args)).name()).toBe('quorate');
});
