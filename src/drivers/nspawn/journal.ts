import { readFile } from 'node:fs/promises';
import { command } from './command.js';
import { processesOf } from './container.js';

const UNITS = ['quorate-prepare.service', 'quorate-agent.service'];

/**
 * The last lines that a container's agent, and the service that prepares it, wrote to the journal. Empty when the
 * container is off: its journal is only in memory.
 */
export async function agentJournal(machine: string, lines: number): Promise<string> {
  for (const pid of await processesOf(machine)) {
    if ((await readFile(`/proc/${pid}/comm`, 'utf8').catch(() => '')).trim() !== 'systemd-journal') continue;
    const options = ['--quiet', '--all', '--no-pager', '--output=cat', `--lines=${lines}`];
    const units = UNITS.map((unit) => `--unit=${unit}`);
    return await command('journalctl', [`--directory=/proc/${pid}/root/run/log/journal`, ...options, ...units]).catch(
      (error: Error) => `the journal cannot be read: ${error.message}`,
    );
  }
  return '';
}
