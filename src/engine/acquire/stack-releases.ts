// How stacks tell the command that runs their program which releases they specify. It also works when synthesis then fails.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import * as z from 'zod';
import { architecture, engineRelease } from '../../schema/index.js';
import { engineSystem } from './platform.js';

/** Variable with the file to which each cluster appends a line of JSON. */
export const RELEASES_FILE = 'QUORATE_RELEASES_FILE';

const stackReleases = z.object({
  stack: z.string(),
  engine: engineRelease,
  /** Whether it is an `Engine.file`. */
  isFile: z.boolean(),
  /** Whether Quorate can update the operating system of its machines. */
  hasBase: z.boolean().optional(),
  architecture,
  system: engineSystem.optional(),
  /** Where the program creates the `Engine`. */
  place: z.object({ file: z.string(), line: z.number() }).nullable(),
  /** Engine and plugins that no lock has, as `name@version`. */
  unlocked: z.array(z.string()),
});
/** The releases that one stack specifies. */
export type StackReleases = z.infer<typeof stackReleases>;

/** Does nothing unless a command has asked. */
export function reportReleases(releases: StackReleases): void {
  const file = process.env[RELEASES_FILE];
  if (file) appendFileSync(file, `${JSON.stringify(releases)}\n`);
}

/** What the stacks have reported to this file. */
export function reportedReleases(file: string): readonly StackReleases[] {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : [];
  return lines.map((line) => stackReleases.parse(JSON.parse(line)));
}
