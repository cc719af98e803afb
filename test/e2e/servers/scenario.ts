import type { Server } from '../../support/platforms/hosts/servers.js';
import type { Team } from '../../support/platforms/hosts/team.js';
import type { listenForWebhook } from '../../support/webhook.js';

/** The releases of OpenBao before and after the scenario's patch upgrade. */
export const [OLD, NEW] = ['2.7.1', '2.7.2'];

/** What the parts of the scenario share. Only `timeout` is set before the tests run. */
export interface Scenario {
  /** Of one test, in milliseconds. */
  readonly timeout: number;
  team: Team;
  backup: Server;
  webhook: Awaited<ReturnType<typeof listenForWebhook>>;
  /** The output of the first deploy. */
  printed: string;
  /** The server whose node was the leader before the upgrade, and at first the only one with the oldest snapshot. */
  formerLeader: Server;
  /** Id of that snapshot. */
  oldest: string;
  /** The file with the review of the upgrade's pull request. */
  approvedUpgrade: string;
}

/** The operations in the store's journal, oldest first. */
export async function journalOf(team: Team): Promise<{ kind: string; who: string; result: string }[]> {
  return JSON.parse(await team.succeeds(team.lab, 'store log', '--json')).operations;
}

/** What a deploy by this operator reports as its result. */
export async function deployResult(team: Team, by = team.lab): Promise<string> {
  return JSON.parse(await team.succeeds(by, 'deploy', '--auto-approve', '--json')).result;
}

/** A line that a deploy prints only with details. */
export const STEP = /^ +(?:join [abc]-|apply a setting)/m;
