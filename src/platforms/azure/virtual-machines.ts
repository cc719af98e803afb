import { text } from 'node:stream/consumers';
import * as z from 'zod';
import { arm, armPath } from '../../cloud-clients/azure/index.js';
import { isRefusal, MONOTONIC, nullOn, waitUntil, webRequest } from '../../lib/index.js';
import { type AzureSite, QuorateError, reasonOf } from '../../schema/index.js';
import type { Generation } from '../machines/records.js';
import type { ReportedState, ServerProvider } from '../machines/state-command.js';

export const COMPUTE = 'api-version=2024-03-01';
const LOCK = 'providers/Microsoft.Authorization/locks/quorate?api-version=2020-05-01';
const NOTES = 'A node of a Quorate cluster. A deploy lifts this lock once the node has left the cluster.';
/** Not every server of Azure knows at once that a lock is gone. Terraform's provider also waits for 12 answers in a row. */
const UNLOCK = { polls: 12, intervalMs: 10_000, deadlineMs: 900_000 };

/** A subscription that the caller does not see has the same status, and proves nothing (law 9). */
const GONE = ['ResourceNotFound', 'ResourceGroupNotFound'];
const STATES: Readonly<Record<string, ReportedState['state']>> = {
  'PowerState/starting': 'running',
  'PowerState/running': 'running',
  'PowerState/stopped': 'stopped',
  'PowerState/deallocated': 'stopped',
};

const instanceView = z.object({ statuses: z.array(z.object({ code: z.string() })).default([]) });
const diagnostics = z.object({ serialConsoleLogBlobUri: z.url() });

/** Asks Azure about the virtual machines of an environment, and locks them. */
export function virtualMachines(site: AzureSite): Required<ServerProvider> {
  const pathOf = ({ name }: Generation) => armPath(site, `Microsoft.Compute/virtualMachines/${name}`);
  return {
    isClosed: true,
    async state(generation) {
      try {
        const { statuses } = instanceView.parse(
          (await arm('GET', `${pathOf(generation)}/instanceView?${COMPUTE}`)).found,
        );
        return { state: statuses.map(({ code }) => STATES[code]).find(Boolean) ?? 'unknown' };
      } catch (error) {
        if (isRefusal(error, 404) && GONE.includes(error.code)) return { state: 'gone' };
        return { state: 'unknown', failure: `Azure could not tell: ${reasonOf(error)}` };
      }
    },
    async console(generation) {
      try {
        const path = `${pathOf(generation)}/retrieveBootDiagnosticsData?${COMPUTE}&sasUriExpirationTimeInMinutes=5`;
        const { serialConsoleLogBlobUri: url } = diagnostics.parse((await arm('POST', path)).found);
        return { printed: await text(await webRequest({ url, deadlineMs: 60_000 })) };
      } catch (error) {
        return { failure: `its serial log cannot be read: ${reasonOf(error)}` };
      }
    },
    async protect(generation, isProtected) {
      const lock = `${pathOf(generation)}/${LOCK}`;
      try {
        if (isProtected) await arm('PUT', lock, { properties: { level: 'CanNotDelete', notes: NOTES } });
        else await lift(lock);
      } catch (cause) {
        throw new QuorateError(
          'QRT-AZURE-LOCK',
          `${generation.name} could not be ${isProtected ? 'locked' : 'unlocked'}: ${reasonOf(cause)}`,
          'The role Contributor may not change locks: give the deploying identity the role that `quorate permissions` prints, then deploy again.',
          { cause },
        );
      }
    },
  };
}

async function lift(lock: string): Promise<void> {
  // 204: there was none.
  if ((await arm('DELETE', lock).catch(nullOn(404)))?.status !== 200) return;
  let polls = 0;
  const staysGone = async () => {
    polls = (await arm('GET', lock).catch(nullOn(404))) ? 0 : polls + 1;
    return polls >= UNLOCK.polls || undefined;
  };
  await MONOTONIC.sleep(UNLOCK.intervalMs);
  if (!(await waitUntil(staysGone, UNLOCK))) throw new Error('Azure still shows the lock');
}
