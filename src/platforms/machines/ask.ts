import { execa } from 'execa';
import type { MachineState } from '../../cluster/index.js';
import { endOfOutput } from '../../process/index.js';
import { maskShapes } from '../../schema/index.js';
import type { Generation } from './records.js';

const COMMAND_MS = 30_000;

/** What a command printed, or why that counts for nothing. */
type Answer = { readonly printed: string; readonly failure?: never } | { readonly failure: string };

/** Runs a command of the stack about one server, in the project's folder, with the credentials of the caller. */
export async function askProvider(
  command: string,
  folder: string,
  { name, zone, server }: Generation,
): Promise<Answer> {
  const env = {
    QUORATE_MACHINE_NAME: name,
    QUORATE_MACHINE_ZONE: zone,
    QUORATE_MACHINE_ID: server?.id ?? '',
    QUORATE_MACHINE_ADDRESS: server?.address ?? '',
  };
  const options = { shell: true, cwd: folder, env, stdin: 'ignore', timeout: COMMAND_MS, reject: false } as const;
  const { failed, timedOut, exitCode, stdout, stderr } = await execa(command, options);
  if (!failed) return { printed: stdout };
  if (timedOut) return { failure: `it did not end within ${COMMAND_MS / 1000} s` };
  return { failure: `it ended with ${exitCode}: ${maskShapes(endOfOutput(stderr, 3))}` };
}

/** The state in a command's answer. A failure proves nothing: a provider that is out of reach has lost no server. */
export function stateIn(answer: Answer): { readonly state: MachineState; readonly failure?: string } {
  if (answer.failure !== undefined) return { state: 'unknown', failure: answer.failure };
  const word = answer.printed.trim();
  if (word === 'running' || word === 'stopped' || word === 'gone' || word === 'unknown') return { state: word };
  const received = JSON.stringify(maskShapes(word).slice(0, 60));
  return { state: 'unknown', failure: `expected running, stopped, gone or unknown, received ${received}` };
}
