// Finds processes that no pid file names.
import { identityOf, os, type ProcessIdentity } from '../../lib/index.js';
import { AGENT_PROGRAM } from '../../schema/index.js';

/** The agent that was started for this machine's directory. Without the directory it cannot answer a request for its status. */
export function agentRunningIn(home: string): ProcessIdentity | undefined {
  return identified(os.processesEndingWith(`/${AGENT_PROGRAM} ${home}`))[0];
}

export function childrenOf({ pid }: ProcessIdentity): ProcessIdentity[] {
  return identified(os.childrenOf(pid));
}

function identified(pids: readonly number[]): ProcessIdentity[] {
  return pids.map((pid) => identityOf(pid)).filter((identity) => identity !== null);
}
