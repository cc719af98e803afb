import { Argument, Command } from 'commander';
import { Listr, type ListrTask } from 'listr2';
import { type CommandIO, drawsLists, interruptible, processIO } from '../lib/index.js';
import type { DayTwoOptions } from './day-two.js';
import { withExitCodes } from './exit.js';
import { EXERCISES, type Exercise, type ExerciseStep } from './lab/exercises.js';
import { Practice } from './lab/practice.js';

/** `quorate lab exercise 1|2|3|4|all [ENV]`: a course in four exercises, each step explained and shown. */
export function labCommand(io: CommandIO = processIO): Command {
  return new Command('lab').addCommand(exerciseCommand(io));
}

function exerciseCommand(io: CommandIO): Command {
  const command = new Command('exercise')
    .description('1 deploy three nodes, 2 join a node, 3 lose the leader, 4 back up and restore')
    .addArgument(new Argument('<which>', 'one of them, or all').choices([...Object.keys(EXERCISES), 'all']))
    .argument('[environment]', 'a lab', 'lab')
    .option('--plan', 'show the steps, do nothing', false)
    .option('--json', 'print the results as JSON', false)
    .action((which: string, name: string, options: DayTwoOptions) =>
      interruptible(async (signal) => {
        const practice = new Practice(io.cwd, name, signal);
        const chosen = Object.entries(EXERCISES).filter(([number]) => which === 'all' || number === which);
        const exercises = chosen.map(([, exercise]) => exercise(practice));
        if (options.plan) {
          for (const { title, steps } of exercises) {
            io.print([title, ...steps.map((step) => `- ${step.title}: ${step.why}`)].join('\n'));
          }
          return;
        }
        await practice.assertLab();
        const shown = await show(io, exercises, options.json);
        await practice.tidy();
        if (options.json) io.print(JSON.stringify(shown, null, 2));
      }),
    );
  return withExitCodes(command, { 0: 'done', 1: 'a step failed; the exercise can be repeated' });
}

/** The result of one step. */
interface Shown {
  readonly exercise: string;
  readonly step: string;
  readonly seen: string;
}

/** Does the steps one at a time: on a terminal as a live list, else as lines. */
async function show(io: CommandIO, exercises: readonly Exercise[], quiet: boolean): Promise<readonly Shown[]> {
  const shown: Shown[] = [];
  const done = async (exercise: Exercise, step: ExerciseStep): Promise<string> => {
    const seen = await step.run();
    shown.push({ exercise: exercise.title, step: step.title, seen });
    return seen;
  };
  if (drawsLists(io) && !quiet) await asList(exercises, done);
  else await asLines(io, exercises, done, quiet);
  return shown;
}

type Done = (exercise: Exercise, step: ExerciseStep) => Promise<string>;

async function asLines(io: CommandIO, exercises: readonly Exercise[], done: Done, quiet: boolean): Promise<void> {
  const say = quiet ? () => undefined : io.print;
  for (const exercise of exercises) {
    say(`\n${exercise.title}`);
    for (const step of exercise.steps) {
      say(`- ${step.title}\n  ${step.why}`);
      say(`  → ${await done(exercise, step)}`);
    }
  }
}

async function asList(exercises: readonly Exercise[], done: Done): Promise<void> {
  const tasks = exercises.map(
    (exercise): ListrTask => ({
      title: exercise.title,
      task: (_, task) => task.newListr(exercise.steps.map((step) => taskOf(exercise, step, done))),
    }),
  );
  await new Listr(tasks, { rendererOptions: { collapseSubtasks: false }, registerSignalListeners: false }).run();
}

/** Shows the reason for a step below its title while the step runs, and its result afterwards. */
function taskOf(exercise: Exercise, step: ExerciseStep, done: Done): ListrTask {
  return {
    title: step.title,
    rendererOptions: { persistentOutput: true, outputBar: 2 },
    task: async (_, task) => {
      task.output = step.why;
      task.output = `→ ${await done(exercise, step)}`;
    },
  };
}
