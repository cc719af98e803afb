import { isAbsolute, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

/** A line of a source file. */
export interface SourceLocation {
  /** Absolute path. */
  readonly file: string;
  /** Counted from 1. */
  readonly line: number;
}

/** The excerpt of source code that Node.js puts before an error that nobody caught: location, lines, marks. */
const EXCERPT = /^(?:node:|.*\/node_modules\/).*:\d+\n(?:.*\n){1,3}?\s*\^+\s*\n+/m;

/** The frames of a stack trace, and the properties of the error that Node.js prints after them. */
const TRACE = /^(?: {4,}at .*(?:\n|$)| +\.\.\. \d+ lines matching.*\n)+(?:(?<=\{\n)(?: .*\n)*\}(?:\n|$))?/gm;

/** The innermost frame of a stack trace that is neither in Node.js nor in a package, nor in Quorate's own bundles. */
export function ownLocation(trace: string): SourceLocation | null {
  for (const [, named, bare, line] of trace.matchAll(/^ +at (?:.*? \((.+)|(?:async )?(.+)):(\d+):\d+\)?(?: \{)?$/gm)) {
    const location = named ?? bare ?? '';
    const file = location.startsWith('file://') ? fileURLToPath(location) : location;
    if (isAbsolute(file) && !/\/node_modules\/|\/dist\/(?:library\/index\.cjs|stacks\.mjs)$/.test(file))
      return { file, line: Number(line) };
  }
  return null;
}

/** A location as editors and terminals link it, for example `stacks/lab.ts:11`. */
export const locationName = ({ file, line }: SourceLocation, root: string): string => `${relative(root, file)}:${line}`;

/**
 * What a program printed when it failed, with each stack trace reduced to the line of the project that led to the error.
 *
 * @param root directory of the project
 */
export function ownFrames(printed: string, root: string): string {
  return printed
    .replace(EXCERPT, '')
    .replace(/\n+Node\.js v[\d.]+$/, '')
    .replace(TRACE, (trace) => {
      const location = ownLocation(trace);
      return location === null ? '' : `  in ${locationName(location, root)}\n`;
    })
    .trimEnd();
}
