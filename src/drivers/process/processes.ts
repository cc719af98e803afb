// Finds processes that no pid file names.
import { identitiesOf, os, type ProcessIdentity } from '../../lib/index.js';
import { AGENT_PROGRAM } from '../../schema/index.js';

/** The agent that was started for this machine's directory. Without the directory it cannot answer a request for its status. */
export async function agentRunningIn(home: string): Promise<ProcessIdentity | undefined> {
  return (await identitiesOf(await os.processesEndingWith(`/${AGENT_PROGRAM} ${home}`)))[0];
}

export async function childrenOf({ pid }: ProcessIdentity): Promise<ProcessIdentity[]> {
  return await identitiesOf(await os.childrenOf(pid));
}
