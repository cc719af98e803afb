import * as z from 'zod';
import { googleApi } from '../../cloud-clients/google/index.js';
import { isRefusal } from '../../lib/index.js';
import { type GoogleSite, reasonOf } from '../../schema/index.js';
import type { Generation } from '../machines/records.js';
import type { ReportedState, ServerProvider } from '../machines/state-command.js';

/** A suspended instance, or one under repair, may continue with what it has in memory. */
const STATES: Readonly<Record<string, ReportedState['state']>> = {
  PROVISIONING: 'running',
  STAGING: 'running',
  RUNNING: 'running',
  TERMINATED: 'stopped',
};

/** Asks Compute Engine about the instances of an environment. None of its protections from deletion can be lifted in an apply. */
export function instances({ project }: GoogleSite): ServerProvider {
  const pathOf = ({ zone, name }: Generation) => `projects/${project}/zones/${zone}/instances/${name}`;
  return {
    isClosed: true,
    async state(generation) {
      try {
        const { status } = z
          .object({ status: z.string() })
          .parse(await googleApi('compute', `compute/v1/${pathOf(generation)}`));
        return { state: STATES[status] ?? 'unknown' };
      } catch (error) {
        // A project that is not found has the same status, and proves nothing (law 9).
        if (isRefusal(error, 404) && error.said.includes(pathOf(generation))) return { state: 'gone' };
        return { state: 'unknown', failure: `Google Cloud could not tell: ${reasonOf(error)}` };
      }
    },
    async console(generation) {
      try {
        const output = await googleApi('compute', `compute/v1/${pathOf(generation)}/serialPort?port=1`);
        return { printed: z.object({ contents: z.string().default('') }).parse(output).contents };
      } catch (error) {
        return { failure: `its serial port cannot be read: ${reasonOf(error)}` };
      }
    },
  };
}
