// Changes the version in the source of a stack, and keeps the change only if synthesis shows that it did just that.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import { releaseName, type StackReleases } from '../../engine/index.js';
import type { SourceLocation } from '../../lib/index.js';
import type { EngineRelease } from '../../schema/index.js';

/** Where the version is, and why it was not changed there; `obstacle` is null if it was. */
export interface StackEdit {
  readonly location: SourceLocation | null;
  readonly obstacle: string | null;
}

/** A change of one stack of a project. */
interface EditRequest {
  /** Directory of the project. */
  readonly root: string;
  readonly stack: StackReleases;
  /** All stacks, before the change. */
  readonly stacks: readonly StackReleases[];
  readonly target: EngineRelease;
  /** Runs the project's program. */
  readonly synthesize: () => Promise<readonly StackReleases[]>;
}

/** Every other byte of the file stays. When synthesis fails, the file is restored and the error is thrown. */
export async function editStack({ root, stack, stacks, target, synthesize }: EditRequest): Promise<StackEdit> {
  const { engine, place: call } = stack;
  if (stack.isFile) return { location: call, obstacle: 'the stack specifies a binary with Engine.file' };
  if (engine.name !== target.name)
    return { location: call, obstacle: 'another engine may need another seal or plugins' };
  if (call === null || !isSource(call.file, root))
    return { location: null, obstacle: 'the version is not in a source file of this project' };
  // Latin-1 maps bytes to characters one to one, whatever the encoding is.
  const before = readFileSync(call.file, 'latin1');
  const changed = withVersion(before, call.line, engine, target.version);
  if (changed === null) return { location: call, obstacle: 'the version is not written there, or more than once' };
  const location = { file: call.file, line: changed.line };
  let obstacle: string | null = 'synthesis failed';
  writeFileSync(call.file, changed.text, 'latin1');
  try {
    obstacle = obstacleOf(stack.stack, target, stacks, await synthesize());
    return { location, obstacle };
  } finally {
    if (obstacle !== null) writeFileSync(call.file, before, 'latin1');
  }
}

/** Not a file of another project, and not what a compiler wrote. */
function isSource(file: string, root: string): boolean {
  const path = relative(root, file);
  const isCompiled = /\.[cm]?js$/.test(file) && existsSync(file.replace(/js$/, 'ts'));
  return existsSync(file) && !isCompiled && !/^(\.\.|dist|build|out)\//.test(path);
}

/**
 * The text with another version: in the line of the call, or else in the only line of code that has the version as a
 * string, such as a constant. Null if there is no such line.
 *
 * @param line of the call, counted from 1
 */
export function withVersion(text: string, line: number, from: EngineRelease, to: string) {
  const literal = new RegExp(`(?<=['"\`](?:${from.name}@)?)${from.version.replaceAll('.', '\\.')}(?=['"\`])`, 'g');
  const lines = text.split('\n');
  const found = lines.flatMap((code, index) =>
    /^\s*(\/\/|\/\*|\*)/.test(code)
      ? []
      : [...code.replace(/\s\/\/.*/, '').matchAll(literal)].map((match) => ({ line: index + 1, at: match.index })),
  );
  const inCall = found.filter((one) => one.line === line);
  const [only, another] = inCall.length > 0 ? inCall : found;
  if (only === undefined || another !== undefined) return null;
  const edited = lines.map((code, index) =>
    index + 1 === only.line ? code.slice(0, only.at) + to + code.slice(only.at + from.version.length) : code,
  );
  return { text: edited.join('\n'), line: only.line };
}

function obstacleOf(
  name: string,
  target: EngineRelease,
  before: readonly StackReleases[],
  after: readonly StackReleases[],
): string | null {
  const now = new Map(after.map(({ stack, engine }) => [stack, releaseName(engine)]));
  if (now.get(name) !== releaseName(target)) return 'the stack takes its version from somewhere else';
  const others = before.filter(({ stack, engine }) => stack !== name && now.get(stack) !== releaseName(engine));
  return others.length === 0 ? null : `that would also upgrade ${others.map(({ stack }) => stack).join(' and ')}`;
}
