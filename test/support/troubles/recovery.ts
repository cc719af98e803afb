// A fault on the servers of `init --hosts`, an operator who types only what `status` says, and a client that checks both.
import { expect } from 'vitest';
import type { Problem, StatusReport } from '../../../src/schema/index.js';
import type { Team } from '../platforms/hosts/team.js';
import { until } from '../until.js';
import { OutsideClient } from './outside-client.js';
import { followStatus, type ManualStep, type Operator, observeStatus } from './status.js';

/** For this long `status` may call a cluster healthy although one of its servers shuts clients out. */
const GRACE_MS = 60_000;

export interface Fault {
  readonly cause: () => Promise<unknown>;
  /** The problem that `status` has to report before anything is typed. @default none: the fault must need no advice */
  readonly reported?: (problem: Problem) => boolean;
  /** Advice that is not a command of Quorate, and how the operator follows it. @default none */
  readonly byHand?: readonly ManualStep[];
}

/**
 * Causes the fault, and follows the advice of `status` until there are three voters and every server serves clients.
 * Fails if `status` says healthy after a server has shut the client out for a minute.
 *
 * @returns a line for each piece of advice that was followed
 */
export async function recoverFrom(team: Team, { cause, reported, byHand = [] }: Fault): Promise<string[]> {
  const client = new OutsideClient(await team.readOfSecret());
  const operator = watchedBy(client, team);
  const followed: string[] = [];
  const onTyped = (line: string) => {
    followed.push(line);
    process.stdout.write(`${line}\n`);
  };
  try {
    const began = performance.now();
    await until('every server serves the client', async () => {
      const unserved = client.unservedSince(began);
      return unserved.length === 0 || { not: unserved };
    });
    await cause();
    if (reported) await observeStatus(operator, 'status reports the fault', ({ problems }) => problems.some(reported));
    for (let isServed = false; !isServed; ) {
      await followStatus(operator, onTyped, byHand);
      const healthyAt = performance.now();
      const isOver = ({ healthy }: StatusReport) => !healthy || client.unservedSince(healthyAt).length === 0;
      isServed = (await observeStatus(operator, 'clients are served, or status says why not', isOver)).healthy;
    }
  } finally {
    await client.stop();
  }
  if (!reported) expect(followed, 'the advice that was needed').toEqual([]);
  await team.expectHealthy();
  await team.expectSecret();
  return followed;
}

/** The team's operator, each of whose reports is compared with what the client has seen. */
function watchedBy(client: OutsideClient, { lab }: Team): Operator {
  return {
    quorate: (...args) => lab.quorate(...args),
    async status() {
      const asked = performance.now();
      const report = await lab.status();
      const unserved = client.unservedSince(asked - GRACE_MS);
      if (report.healthy) expect(unserved, 'status says healthy, but these have shut clients out').toEqual([]);
      return report;
    },
  };
}
