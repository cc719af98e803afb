import { execa } from 'execa';
import type { MachineState } from '../../cluster/index.js';
import { endOfOutput, inTime } from '../../lib/index.js';
import { maskShapes, type ProviderSite } from '../../schema/index.js';
import type { Generation } from './records.js';

const COMMAND_MS = 30_000;

/** What a command printed, or why that counts for nothing. */
export type Answer = { readonly printed: string; readonly failure?: never } | { readonly failure: string };

/** The state of a server, and why its provider could not tell. */
export interface ReportedState {
  readonly state: MachineState;
  readonly failure?: string;
}

/** What the provider of the servers can be asked, beside what Terraform does. No question throws. */
export interface ServerProvider {
  readonly state?: ((generation: Generation) => Promise<ReportedState>) | undefined;
  /** What a server has written on its serial console. Without it, a server is verified with a word. */
  readonly console?: ((generation: Generation) => Promise<Answer>) | undefined;
  /** Forbids or allows the deletion of a server. Can be repeated. */
  readonly protect?: (generation: Generation, isProtected: boolean) => Promise<void>;
  /** Whether servers reach no mirror of their distribution. @default they reach one */
  readonly isClosed?: boolean;
}

/** A provider that is asked by the commands of the stack. */
export function askedBy({ state_command, console_command }: Omit<ProviderSite, 'type'>, dir: string): ServerProvider {
  const failing = <T extends { readonly failure?: string }>(words: string, answer: T): T =>
    answer.failure === undefined ? answer : { ...answer, failure: `${words}: ${answer.failure}` };
  return {
    ...(state_command !== undefined && {
      state: async (one) =>
        failing("The stack's stateCommand could not tell", stateIn(await askProvider(state_command, dir, one))),
    }),
    ...(console_command !== undefined && {
      console: async (one) => failing('consoleCommand failed', await askProvider(console_command, dir, one)),
    }),
  };
}

/** Runs a command of the stack about one server, in the project's directory, with the credentials of the caller. */
async function askProvider(command: string, dir: string, { name, zone, server }: Generation): Promise<Answer> {
  const env = {
    QUORATE_MACHINE_NAME: name,
    QUORATE_MACHINE_ZONE: zone,
    QUORATE_MACHINE_ID: server?.id ?? '',
    QUORATE_MACHINE_ADDRESS: server?.address ?? '',
  };
  const options = { shell: true, cwd: dir, env, stdin: 'ignore', timeout: COMMAND_MS, reject: false } as const;
  const { failed, timedOut, exitCode, stdout, stderr } = await inTime(execa(command, options), COMMAND_MS);
  if (!failed) return { printed: stdout };
  if (timedOut) return { failure: `it did not finish within ${COMMAND_MS / 1000} s` };
  return { failure: `it exited with ${exitCode}: ${maskShapes(endOfOutput(stderr, 3))}` };
}

/** The state in a command's answer. A failure proves nothing: a provider that is unreachable has lost no server. */
function stateIn(answer: Answer): ReportedState {
  if (answer.failure !== undefined) return { state: 'unknown', failure: answer.failure };
  const word = answer.printed.trim();
  if (word === 'running' || word === 'stopped' || word === 'gone' || word === 'unknown') return { state: word };
  const received = JSON.stringify(maskShapes(word).slice(0, 60));
  return { state: 'unknown', failure: `expected running, stopped, gone or unknown, received ${received}` };
}
