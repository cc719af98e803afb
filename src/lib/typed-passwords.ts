// The passwords that were typed for this command. They stay in memory: Terraform's provider reads them from a socket.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { json, text } from 'node:stream/consumers';
import * as z from 'zod';
import { hexSha256 } from './checksum.js';
import { socketPath } from './runtime-directory.js';

const TICKET = 'QUORATE_PROMPT_TICKET';
const ANSWER_MS = 30_000;

const passwords = new Map<string, string>();
let ticket: string | undefined;
let serving: Promise<void> | undefined;

/** The variable with which a child process of the same user can read the passwords, for as long as this one runs. */
export function passwordAccess(): Record<typeof TICKET, string> {
  ticket ??= randomBytes(32).toString('hex');
  return { [TICKET]: ticket };
}

/** Keeps the password of an account until this process exits. @throws QuorateError `QRT-RUNTIME-DIR` */
export async function keepPassword(account: string, password: string): Promise<void> {
  passwords.set(account, password);
  serving ??= serve(passwordAccess()[TICKET]);
  await serving;
}

/** The passwords by account, oldest first: those of the command that gave this process access, or else its own. */
export async function typedPasswords(): Promise<ReadonlyMap<string, string>> {
  const inherited = process.env[TICKET];
  if (inherited === undefined) return passwords;
  const socket = connect({ path: await socketOf(inherited), signal: AbortSignal.timeout(ANSWER_MS) });
  // Nothing listens unless a password was typed.
  const answer = await json(socket.end(inherited)).catch(() => []);
  return new Map(z.array(z.tuple([z.string(), z.string()])).parse(answer));
}

async function serve(expected: string): Promise<void> {
  const server = createServer({ allowHalfOpen: true }, async (client) => {
    client.on('error', () => undefined).unref();
    const received = await text(client.iterator({ destroyOnReturn: false })).catch(() => '');
    client.end(JSON.stringify(hexSha256(received) === hexSha256(expected) ? [...passwords] : []));
  });
  const path = await socketOf(expected);
  await once(server.listen(path).unref(), 'listening');
  process.once('exit', () => rmSync(path, { force: true }));
}

function socketOf(key: string): Promise<string> {
  return socketPath(`ask-${hexSha256(key).slice(0, 20)}`);
}
