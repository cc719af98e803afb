import { existsSync, fstatSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { decodeText, readAtMost, textOf } from '../lib/index.js';
import {
  followsPullRequest,
  githubContext,
  isPlanOrReview,
  isReviewJson,
  type PlanSource,
  parseJson,
  plansIn,
  REVIEW_FILE,
} from '../review/index.js';
import { QuorateError, reasonOf, sizeIn } from '../schema/index.js';
import { toBeReviewed } from '../terraform/large-plan.js';
import { type ArchivedFile, isArchive, readArchive } from './review-archive.js';

/** V8 cannot hold a much longer string; a plan of this size has hundreds of thousands of resources. */
const LARGEST_BYTES = 500 * 1024 * 1024;

/** Whose files are read. */
export interface Trust {
  /** Whether a plan file may be given to Terraform, which starts the providers that are beside it. */
  readonly programs: boolean;
  /** Whether anything but a review is read. */
  readonly plans: boolean;
}

/**
 * How far a file can be trusted. Workflows that post reviews of forks read `review.json` from an artifact that the code of
 * the pull request could write, beside a token that may write comments.
 */
export function trustIn(name: string, env: NodeJS.ProcessEnv): Trust {
  const isForeign = followsPullRequest(githubContext(env).event);
  return { programs: !isForeign && basename(name) !== REVIEW_FILE, plans: !isForeign };
}

/** A plan or a review of an input, and the command that applies it where that is known. */
export interface InputPlan extends PlanSource {
  readonly apply?: string | undefined;
}

/**
 * Reads plans and reviews from a file or, for `-`, from standard input. Compressed, archived and binary forms are
 * recognised by their content.
 *
 * @throws QuorateError `QRT-REVIEW-INPUT` when it cannot be read, `QRT-REVIEW-TOO-LARGE`, `QRT-REVIEW-FILE` for anything
 * but a review where only that is trusted, or as `plansIn` does
 */
export async function readInput(name: string, trust: Trust): Promise<readonly InputPlan[]> {
  const [bytes, path] = name === '-' ? [await readStandardInput(), undefined] : readPlanFile(name);
  const found = await plansOf({ bytes, name: name === '-' ? 'the input' : name, path, trust, layers: 0 });
  if (trust.plans || found.every(({ json }) => isReviewJson(json))) return found;
  throw notAReview(name);
}

function readPlanFile(name: string): [Buffer, string] {
  const path = resolve(name);
  if (!existsSync(path)) {
    throw new QuorateError(
      'QRT-REVIEW-INPUT',
      `there is no file ${name}`,
      'Specify a plan file, its JSON, or - for standard input; `quorate review --stack ENV` creates the plan itself.',
    );
  }
  const found = statSync(path);
  if (found.isDirectory()) {
    throw new QuorateError(
      'QRT-REVIEW-INPUT',
      `${name} is a directory`,
      `Specify the plans in it: \`quorate review ${name.replace(/\/$/, '')}/*.json\`.`,
    );
  }
  if (found.size > LARGEST_BYTES) throw tooLarge(name, found.size);
  return [readFileSync(path), path];
}

/** True when something is piped or redirected into the command, so that a plan need not be named. */
export function isPiped(): boolean {
  try {
    const input = fstatSync(0);
    return input.isFIFO() || input.isFile() || input.isSocket();
  } catch {
    return false;
  }
}

interface Content {
  readonly bytes: Buffer;
  readonly name: string;
  /** Undefined for what has no file of its own. */
  readonly path?: string | undefined;
  readonly trust: Trust;
  /** How often it was packed: an archive can contain itself. */
  readonly layers: number;
}

const MOST_LAYERS = 4;

async function plansOf(content: Content): Promise<readonly InputPlan[]> {
  const { bytes, name, path, trust, layers } = content;
  const inner = { name, trust, layers: layers + 1 };
  if (layers > MOST_LAYERS)
    throw new QuorateError('QRT-REVIEW-INPUT', `${name} has too many nested archives`, 'Unpack it.');
  if (bytes[0] === 0x1f && bytes[1] === 0x8b) return plansOf({ ...inner, bytes: unpacked(bytes, name) });
  if (!isArchive(bytes)) return plansIn(toBeReviewed(textOf(bytes, name)));
  const archive = await readArchive(bytes, name, LARGEST_BYTES);
  if ('files' in archive) return plansOfArtifact(archive.files, inner);
  if (!trust.programs) throw notAReview(name);
  const { showPlanFile } = await import('./review-plan-file.js');
  const { json, apply } = await showPlanFile({ bytes, name, path, madeBy: archive.madeBy });
  return plansIn(toBeReviewed(json)).map((plan) => ({ ...plan, apply }));
}

/**
 * The plans of a job's artifact: its reviews, or else its plans as JSON and the plan files of other projects. One that
 * cannot be read fails the whole artifact: a verdict on the others would hide its changes.
 */
async function plansOfArtifact(
  files: readonly ArchivedFile[],
  outer: Omit<Content, 'bytes' | 'path'>,
): Promise<readonly InputPlan[]> {
  const found: (PlanSource & { readonly file: string })[] = [];
  const read = async (isWanted: (file: ArchivedFile) => boolean) => {
    for (const file of files.filter(isWanted)) {
      found.push(...(await plansOfEntry(file, outer)).map((plan) => ({ ...plan, file: file.name })));
    }
  };
  await read(({ name }) => basename(name) === REVIEW_FILE);
  if (found.length === 0) {
    await read(({ name, bytes }) => !isArchive(bytes) && (JSON_FILE.test(name) || bytes.includes(OF_A_PLAN)));
    await read(({ name, bytes }) => isArchive(bytes) && !found.some(({ file }) => isSameProject(file, name)));
  }
  if (found.length === 0) {
    const what = `there is no plan among the ${files.length} files in ${outer.name}`;
    throw new QuorateError('QRT-REVIEW-INPUT', what, 'Unpack it, and name the plan.');
  }
  return found.map(({ json, project, file }) => {
    const dir = dirname(file);
    const isAlone = found.every((other) => other.file === file || dirname(other.file) !== dir);
    const name = isAlone ? dir : file.replace(JSON_FILE, '');
    return { json, project: project ?? (name === '.' ? null : name) };
  });
}

const JSON_FILE = /\.json(?:\.gz)?$/;
const OF_A_PLAN = '"format_version"';

/** The plans in one file of an artifact; none when it is something else, such as a log or the code of a function. */
async function plansOfEntry(
  { name, bytes }: ArchivedFile,
  outer: Omit<Content, 'bytes' | 'path'>,
): Promise<PlanSource[]> {
  try {
    const plans = await plansOf({ ...outer, bytes, name: `${name} in ${outer.name}` });
    return plans.filter(({ json }) => isPlanOrReview(json));
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    // A `terraform show` that fails leaves an empty file.
    const isMeant =
      basename(name) === REVIEW_FILE ||
      (JSON_FILE.test(name) && (bytes.length === 0 || decodeText(bytes).includes(OF_A_PLAN)));
    if (!isMeant && error.code === 'QRT-ENCODING' && !mayHoldPlan(name, bytes)) return [];
    if (!isMeant && ['QRT-REVIEW-INPUT', 'QRT-REVIEW-NOT-A-PLAN'].includes(error.code)) return [];
    if (error.message.includes(outer.name)) throw error;
    throw new QuorateError(error.code, `${name} in ${outer.name}: ${error.message}`, error.fix);
  }
}

/** Whether a file that is not valid text may be a plan in another encoding, which must not be skipped. */
function mayHoldPlan(name: string, bytes: Buffer): boolean {
  return name.endsWith('.gz') || /"format_version"\s*:/.test(decodeText(bytes).replaceAll('\0', ''));
}

/** Whether two files are in one directory, or one of them is below the directory of the other. */
function isSameProject(one: string, other: string): boolean {
  const [a = '', b = ''] = [one, other].map((name) => name.slice(0, name.lastIndexOf('/') + 1));
  return a.startsWith(b) || b.startsWith(a);
}

function notAReview(name: string): QuorateError {
  return new QuorateError(
    'QRT-REVIEW-FILE',
    `${name} is not a review. Only reviews are read from the artifact of a pull request, because its code could have written anything there`,
    `Let the job of the pull request run \`quorate review\`, and pass the ${REVIEW_FILE} that it leaves.`,
  );
}

function unpacked(bytes: Buffer, name: string): Buffer {
  try {
    return gunzipSync(bytes, { maxOutputLength: LARGEST_BYTES });
  } catch (error) {
    if (error instanceof RangeError) throw tooLarge(name, LARGEST_BYTES);
    throw new QuorateError(
      'QRT-REVIEW-TRUNCATED',
      `${name} is compressed with gzip, and is damaged or cut off: ${reasonOf(error)}`,
      'Write it again.',
    );
  }
}

/** Reads a JSON file that an option names. */
export function readJsonFile(name: string): unknown {
  return parseJson(readText(name));
}

/** Reads a text file that an option names. */
export function readText(path: string): string {
  try {
    return textOf(readFileSync(path), path);
  } catch (error) {
    if (error instanceof QuorateError) throw error;
    throw new QuorateError(
      'QRT-REVIEW-INPUT',
      `cannot read ${path}: ${reasonOf(error)}`,
      'Check the name of the file.',
    );
  }
}

async function readStandardInput(): Promise<Buffer> {
  return await readAtMost(process.stdin, LARGEST_BYTES, (size) => tooLarge('the input', size));
}

function tooLarge(name: string, bytes: number): QuorateError {
  return new QuorateError(
    'QRT-REVIEW-TOO-LARGE',
    `${name} has ${sizeIn(bytes, 'MiB', Math.round)}; plans up to ${sizeIn(LARGEST_BYTES, 'MiB')} can be read`,
    'Split the stack: a plan of this size is too large to review.',
  );
}
