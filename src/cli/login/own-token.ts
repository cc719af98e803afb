// The operator's own token. The engine's client gets and stores it, so all its auth methods and token helpers work.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import * as z from 'zod';
import { EngineError, findPrograms } from '../../engine/index.js';
import { engineBinary } from '../../environment/index.js';
import { ADMINISTRATORS, onCode, QuorateError } from '../../schema/index.js';
import type { Session } from './session.js';

const tokenDetails = z.object({
  path: z.string(),
  policies: z.array(z.string()).nullable(),
  identity_policies: z.array(z.string()).nullish(),
  meta: z.object({ username: z.string().optional() }).nullish(),
});

/** Whose token this is; undefined if the cluster rejects it. */
export async function ownerOf({ client }: Session, token: string | undefined) {
  if (!token) return undefined;
  try {
    const details = tokenDetails.parse(await client.withToken(token).read('auth/token/lookup-self'));
    return {
      isRoot: details.policies?.includes('root') === true,
      isAdministrator: details.identity_policies?.includes(ADMINISTRATORS.policy) === true,
      /** Only for a login with a password. */
      username: details.path.startsWith(`auth/${ADMINISTRATORS.mount}/login/`) ? details.meta?.username : undefined,
    };
  } catch (error) {
    if (error instanceof EngineError && error.status === 403) return undefined;
    throw error;
  }
}

/** The token that `vault` would use, and whether every client finds it without a variable. */
export async function ownToken(session: Session): Promise<{ token: string; isInFile: boolean }> {
  const { env } = session;
  const given = env['VAULT_TOKEN'] || env['BAO_TOKEN'];
  if (given) return { token: given, isInFile: false };
  const home = env['HOME'] ?? homedir();
  const settings = [env['VAULT_CONFIG_PATH'] ?? join(home, '.vault'), env['BAO_CONFIG_PATH'] ?? join(home, '.bao')];
  if (settings.some((file) => existsSync(file))) {
    const printed = await execa(await clientBinary(session), ['print', 'token'], { env, reject: false });
    return { token: printed.failed ? '' : printed.stdout.trim(), isInFile: false };
  }
  const stored = await readFile(join(home, '.vault-token'), 'utf8').catch(onCode('', 'ENOENT'));
  return { token: stored.trim(), isInFile: true };
}

/**
 * Runs `vault login` on the terminal.
 *
 * @param input a secret for its standard input
 * @throws QuorateError `QRT-LOGIN-DENIED`
 */
export async function clientLogin(session: Session, args: readonly string[], input?: string): Promise<void> {
  const { failed } = await execa(await clientBinary(session), ['login', ...args], {
    cwd: session.io.cwd,
    env: session.env,
    ...(input === undefined ? { stdin: 'inherit' } : { input }),
    stdout: 'inherit',
    stderr: 'inherit',
    reject: false,
  });
  if (!failed) return;
  throw new QuorateError(
    'QRT-LOGIN-DENIED',
    `the login to ${session.name} failed, see above`,
    `Try again. An administrator sets a first or forgotten password with \`npx quorate login ${session.name} --set-password NAME\`.`,
  );
}

/** An installed client, which knows the user's token helper; otherwise the engine's binary. */
async function clientBinary({ environment, spec, env }: Session): Promise<string> {
  for (const program of spec.engine.name === 'vault' ? ['vault', 'bao'] : ['bao', 'vault'])
    if ((await findPrograms(program, env)).length > 0) return program;
  return (await engineBinary(environment, spec)).path;
}
