import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { reasonOf } from '../../schema/index.js';
import { command } from './command.js';
import { processesOf } from './container.js';

const OPTIONS = ['--quiet', '--all', '--output=cat', '--unit=quorate-prepare.service', '--unit=quorate-agent.service'];
/** The second is used while the first does not exist, as in baked images. */
const DIRECTORIES = ['var/log/journal', 'run/log/journal'];

/**
 * The last lines that a container's agent, and the service that prepares it, wrote to the journal. Empty when the
 * container is off.
 */
export async function agentJournal(machine: string, lines: number): Promise<string> {
  const read = (directory: string) =>
    command('journalctl', [`--directory=${directory}`, `--lines=${lines}`, ...OPTIONS]).catch(
      (error: unknown) => `the journal cannot be read: ${reasonOf(error)}`,
    );
  for (const pid of await processesOf(machine)) {
    if ((await readFile(`/proc/${pid}/comm`, 'utf8').catch(() => '')).trim() !== 'systemd-journal') continue;
    const directories = DIRECTORIES.map((directory) => `/proc/${pid}/root/${directory}`).filter(existsSync);
    return (await Promise.all(directories.map(read))).join('\n');
  }
  return '';
}
