// Finds processes that no pid file names.
import { readdirSync, readFileSync } from 'node:fs';
import { identityOf, type ProcessIdentity } from '../../lib/index.js';
import { AGENT_PROGRAM } from '../../schema/index.js';

/** The agent that was started for this machine's directory. Without the directory it cannot answer a request for its status. */
export function agentRunningIn(home: string): ProcessIdentity | undefined {
  return processesWith('cmdline', (text) => text.endsWith(`/${AGENT_PROGRAM}\0${home}\0`))[0];
}

export function childrenOf({ pid }: ProcessIdentity): ProcessIdentity[] {
  return processesWith('status', (text) => Number(/^PPid:\t(\d+)/m.exec(text)?.[1]) === pid);
}

function processesWith(file: string, matches: (text: string) => boolean): ProcessIdentity[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && matches(textOf(`/proc/${name}/${file}`)))
    .map((name) => identityOf(Number(name)))
    .filter((identity) => identity !== null);
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
