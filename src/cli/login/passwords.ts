import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import * as z from 'zod';
import { revokeUserTokens } from '../../cluster/index.js';
import type { EngineClient } from '../../engine/index.js';
import { askPassword, type CommandIO, hasTerminal, textOf } from '../../lib/index.js';
import { ADMINISTRATORS, QuorateError, reasonOf } from '../../schema/index.js';

const MIN_CHARACTERS = 12;
/** The limit of bcrypt. */
const MAX_BYTES = 72;

/** The lines of standard input for `-`, or of `@FILE`. @throws QuorateError `QRT-PASSWORD` */
export async function passwordsFrom({ cwd }: Pick<CommandIO, 'cwd'>, source: string): Promise<readonly string[]> {
  if (source === '-' && process.stdin.isTTY)
    throw invalid('the terminal would display the password', 'Leave out password=- to be asked for it.');
  const bytes = await (source === '-' ? buffer(process.stdin) : readFile(resolve(cwd, source.slice(1)))).catch(
    (error: unknown) => {
      throw invalid(`the password cannot be read: ${reasonOf(error)}`, 'Check the file name after password=@.');
    },
  );
  return textOf(bytes, 'the password').split(/\r?\n/);
}

/**
 * A new password for each user.
 *
 * @param source of one line for each; without it, the terminal asks
 * @throws QuorateError `QRT-PASSWORD`
 */
export async function newPasswords(
  io: Pick<CommandIO, 'cwd'>,
  users: readonly string[],
  source: string | undefined,
): Promise<ReadonlyMap<string, string>> {
  const lines = source === undefined ? undefined : await passwordsFrom(io, source);
  if (!lines && !hasTerminal())
    throw invalid('there is no terminal to ask for a password on', 'Add password=@FILE, with one line for each name.');
  const passwords = new Map<string, string>();
  for (const [index, user] of users.entries()) {
    const password = lines ? (lines[index] ?? '') : await askPassword(`New password for ${user} (not shown): `);
    if ([...password].length < MIN_CHARACTERS || Buffer.byteLength(password) > MAX_BYTES) {
      throw invalid(
        `the password for ${user} must have at least ${MIN_CHARACTERS} characters, and at most ${MAX_BYTES} bytes`,
        lines ? `Put it on line ${index + 1}.` : 'Run the command again.',
      );
    }
    if (!lines && (await askPassword('Repeat it: ')) !== password)
      throw invalid(`the two passwords for ${user} differ`, 'Run the command again.');
    passwords.set(user, password);
  }
  return passwords;
}

/** Sets the password of an existing user, and revokes the tokens from the old one. */
export async function writePassword(client: EngineClient, user: string, password: string): Promise<void> {
  await client.write(`auth/${ADMINISTRATORS.mount}/users/${user}/password`, { password });
  await revokeUserTokens(client, user);
}

/** Returns the token. */
export async function logInWithPassword(client: EngineClient, user: string, password: string): Promise<string> {
  const { auth } = await client.write(`auth/${ADMINISTRATORS.mount}/login/${user}`, { password });
  return z.string().parse(auth?.['client_token']);
}

function invalid(message: string, fix: string): QuorateError {
  return new QuorateError('QRT-PASSWORD', message, fix);
}
