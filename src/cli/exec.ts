import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { constants } from 'node:os';
import type { Command } from 'commander';
import { endpointUrl } from '../cluster/index.js';
import { EngineClient, findPrograms } from '../engine/index.js';
import { engineBinary, publishAuthorities } from '../environment/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import { reasonOf } from '../schema/index.js';
import { deployed } from './day-two.js';
import { environmentCommand, runCommand, withExitCodes } from './exit.js';
import { forwardSignals } from './forward-signals.js';
import { clientEntry, clientVariables, requestToken } from './login.js';

/** Exit codes of our own, as `env` has them. */
export const FAILED = 125;
export const NOT_RUN = 127;

/** `quorate exec ENV -- COMMAND`: runs a program as a client of the cluster. */
export function execCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('exec')
    .description(
      "run a command with the cluster's address and CA; in a lab also with a token, which is revoked afterwards",
    )
    .argument('<command...>', "after --; the engine's binary is used if vault or bao is not installed")
    .action((name: string, words: string[]) => runCommand(io, FAILED, () => exec(io, name, words)));
  return withExitCodes(command, {
    0: 'or any other: the exit code of the command',
    [FAILED]: 'not deployed, or no login',
    [NOT_RUN]: 'the command cannot be run',
  });
}

async function exec(io: CommandIO, name: string, [program = '', ...args]: readonly string[]): Promise<number> {
  const { environment, spec } = await deployed(io.cwd, name);
  const at = await clientEntry(environment, spec);
  const caFile = await publishAuthorities(environment);
  const lacksClient = ['vault', 'bao'].includes(program) && (await findPrograms(program, io.env)).length === 0;
  const file = lacksClient ? (await engineBinary(environment, spec)).path : program;
  // Either client may be run, and that of OpenBao prefers its own variables: so both kinds are set.
  const variables = clientVariables('openbao', at, caFile);
  // With this a stack can refuse any cluster but its own. Terraform ignores it where it is not declared.
  const env = {
    ...io.env,
    ...variables,
    TF_VAR_quorate_environment: name,
    TF_VAR_quorate_endpoint: endpointUrl(spec) ?? '',
  };
  // Elsewhere the command uses the caller's own login.
  if (spec.custody.type !== 'lab') return await run(io, file, args, env);
  const { client_token: token } = await requestToken(environment, spec, 'admin');
  const tls = { ca: await readFile(caFile, 'utf8'), ...(at.servername && { servername: at.servername }) };
  const client = new EngineClient({ address: at.address, tls, token: () => token });
  try {
    return await run(io, file, args, { ...env, VAULT_TOKEN: token, BAO_TOKEN: token });
  } finally {
    await client.token
      .revokeSelf()
      .catch((error: unknown) =>
        io.note(`The token expires within an hour; it could not be revoked: ${reasonOf(error)}`),
      );
    await client.close();
  }
}

/** Runs a program on the terminal, and returns its exit code. @param stop sends it SIGTERM */
export async function run(
  io: CommandIO,
  file: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  stop?: AbortSignal,
): Promise<number> {
  const child = spawn(file, args, { cwd: io.cwd, env, stdio: 'inherit' });
  const endForwarding = forwardSignals(child, stop);
  try {
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals];
    return code ?? 128 + constants.signals[signal];
  } catch (error) {
    io.note(`${file} cannot be run: ${reasonOf(error)}`);
    return NOT_RUN;
  } finally {
    endForwarding();
  }
}
