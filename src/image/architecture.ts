import { open } from 'node:fs/promises';
import { type Architecture, architecture, type ImageInputs, ownArchitecture, QuorateError } from '../schema/index.js';
import { program } from './machine/program.js';

/** The architecture of the machines that boot an image of these inputs. */
export function architectureOf({ engine }: Pick<ImageInputs, 'engine'>): Architecture {
  return architecture.parse(engine.platform.split('_')[1]);
}

/** How the header of a program names its processor (`e_machine` of ELF), and where. */
const MACHINES: Readonly<Record<number, string>> = { 3: 'i386', 40: 'arm (32 bits)', 62: 'amd64', 183: 'arm64' };
const MACHINE_AT = 18;
const ELF = '\x7fELF';
/** Binaries of macOS: for one processor, and universal. */
const MACH_O = ['\xcf\xfa\xed\xfe', '\xca\xfe\xba\xbe'];

/**
 * Refuses a program for another processor or for macOS, which would only fail once a machine has booted. Scripts pass.
 *
 * @throws QuorateError `QRT-PLATFORM`
 */
export async function assertBuiltFor(path: string, expected: Architecture): Promise<void> {
  const header = Buffer.alloc(MACHINE_AT + 2);
  const file = await open(path);
  await file.read(header, 0, header.length, 0).finally(() => file.close());
  const magic = header.toString('latin1', 0, ELF.length);
  if (magic !== ELF && !MACH_O.includes(magic)) return;
  const found = magic === ELF ? (MACHINES[header.readUInt16LE(MACHINE_AT)] ?? 'another processor') : 'macOS';
  if (found === expected) return;
  throw new QuorateError(
    'QRT-PLATFORM',
    `${path} cannot run on the machines: expected a binary for ${expected}, received one for ${found}`,
    `Give its build for linux_${expected}, or specify the machines' \`architecture\` in the stack.`,
  );
}

/**
 * Refuses an engine for other machines than this host, unless an emulator runs it here.
 *
 * @throws QuorateError `QRT-PLATFORM`
 */
export async function assertRunsHere(engine: string, of: Architecture, signal: AbortSignal): Promise<void> {
  const own = ownArchitecture();
  if (own === of) return;
  await program(engine, ['version'], { signal }).catch((error: unknown) => {
    signal.throwIfAborted();
    throw new QuorateError(
      'QRT-PLATFORM',
      `the machines are ${of} and this host is ${own ?? process.arch}: it cannot run their engine`,
      "Specify this host's `architecture` in the stack.",
      { cause: error },
    );
  });
}
