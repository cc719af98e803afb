import { existsSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { shellWord } from '../lib/index.js';
import { QuorateError, reasonOf } from '../schema/index.js';
import { privateDir } from '../terraform/private-directory.js';
import { showPlan, terraformBinary } from '../terraform/run.js';

/** A plan file, which only the program that made it can read. */
export interface PlanFile {
  readonly bytes: Buffer;
  /** How the user calls it. */
  readonly name: string;
  /** Where it is; undefined when it was piped in, or was inside another file. */
  readonly path: string | undefined;
  readonly madeBy: 'tofu' | 'terraform';
}

/** A plan file as JSON, and the command that applies it. */
interface ShownPlan {
  readonly json: string;
  readonly apply: string | undefined;
}

/** `terraform -chdir=infra apply plan.bin`, from the current directory. */
export function applyCommand(program: string, dir: string, file: string): string {
  const location = relative(process.cwd(), dir);
  const change = location === '' ? '' : ` -chdir=${shellWord(location)}`;
  return `${shellWord(program)}${change} apply ${shellWord(relative(dir, file))}`;
}

/**
 * The JSON form of a plan file, by `tofu show` or `terraform show`. They start the plan's providers, which are in the
 * file's own directory, in one above it, or in the current one: never call it for the file of a stranger.
 *
 * @throws QuorateError `QRT-REVIEW-PLAN` when no program can show it
 */
export async function showPlanFile({ bytes, name, path, madeBy }: PlanFile): Promise<ShownPlan> {
  const own = privateDir('review');
  try {
    const file = path ?? join(own.path, 'plan');
    if (path === undefined) writeFileSync(file, bytes, { mode: 0o600 });
    const dirs = path === undefined ? [process.cwd()] : [...dirsAbove(dirname(path)), process.cwd()];
    const ready = dirs.filter((dir) => existsSync(join(dir, '.terraform')));
    const errors: unknown[] = [];
    for (const program of programsFor(madeBy)) {
      for (const dir of new Set([...ready, dirs[0] ?? process.cwd()])) {
        try {
          const json = await showPlan(file, dir, { ...process.env, TERRAFORM_BINARY_NAME: program });
          return { json, apply: path === undefined ? undefined : applyCommand(program, dir, file) };
        } catch (error) {
          errors.push(error);
        }
      }
    }
    throw notShown(errors, name, madeBy);
  } finally {
    own.remove();
  }
}

/** The program that the user chose, or else the one that made the plan; then the other one. */
function programsFor(madeBy: PlanFile['madeBy']): Set<string> {
  const chosen = process.env['TERRAFORM_BINARY_NAME'] ? terraformBinary() : madeBy;
  return new Set([chosen, madeBy, 'terraform', 'tofu']);
}

function notShown(errors: readonly unknown[], name: string, madeBy: PlanFile['madeBy']): QuorateError {
  const [reported] = errors;
  return new QuorateError(
    'QRT-REVIEW-PLAN',
    reported instanceof QuorateError ? reported.message : reasonOf(reported),
    `Run the command in the directory where \`${madeBy} init\` was run and ${name} was made, or pass the output of \`${madeBy} show -json\` there.`,
  );
}

function dirsAbove(dir: string): string[] {
  return dirname(dir) === dir ? [dir] : [dir, ...dirsAbove(dirname(dir))];
}
