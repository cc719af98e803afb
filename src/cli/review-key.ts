import { randomBytes } from 'node:crypto';
import { isAbsolute } from 'node:path';
import * as z from 'zod';
import { QuorateError, reasonOf } from '../schema/index.js';

const VARIABLE = 'QUORATE_APPROVAL_KEY';

/** Least number of characters that makes a key impossible to guess; `openssl rand -hex 32` makes 64. */
const SHORTEST = 32;

const stored = z.object({ key: z.string().min(SHORTEST) });

/**
 * The key that lets an approval cover masked values, from the environment variable; undefined when it is not set.
 *
 * @throws QuorateError `QRT-REVIEW-INPUT` for a key that could be guessed
 */
export function approvalKeyOfVariable(env: NodeJS.ProcessEnv = process.env): string | undefined {
  const key = env[VARIABLE]?.trim();
  if (key === undefined || key === '') return undefined;
  if (key.length >= SHORTEST) return key;
  throw new QuorateError(
    'QRT-REVIEW-INPUT',
    `${VARIABLE} has ${key.length} characters; at least ${SHORTEST} are expected, or passwords could be guessed from reports`,
    'Generate one with `openssl rand -hex 32`, and set the same value where plans are reviewed for approval and where they are applied.',
  );
}

/**
 * The same for a stack of the project: the variable, else the key in the environment's working store, which only people
 * who may deploy can open. The key is created when it is first needed, except on a CI runner whose store is a directory,
 * because that directory is gone after the job.
 *
 * @returns undefined when there is no key or the store cannot be opened, as in the job of a pull request
 */
export async function approvalKeyOfStack(name: string, note: (text: string) => void): Promise<string | undefined> {
  const given = approvalKeyOfVariable();
  if (given !== undefined) return given;
  try {
    const { environmentOf } = await import('../environment/project.js');
    const { working, store } = environmentOf(process.cwd(), name);
    const passing = Boolean(process.env['CI']) && isAbsolute(store.location);
    const kept = passing
      ? await working.read('approval-key', stored)
      : await working.ensure('approval-key', stored, async () => ({ key: randomBytes(32).toString('hex') }));
    if (kept === undefined) note(`no approval key: set ${VARIABLE}, or an approval will not cover masked values`);
    return kept?.key;
  } catch (error) {
    note(`no approval key, so an approval will not cover masked values: ${reasonOf(error)}`);
    return undefined;
  }
}
