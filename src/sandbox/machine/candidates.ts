// Which of the stack's machines may run a copy, best first.
import { membersOf, type StepContext } from '../../cluster/index.js';

/** Those that have not joined. One that does not answer stays in the list: it is a reason to hold the deploy. */
export async function newMachines(ctx: StepContext): Promise<readonly string[]> {
  return (await candidates(ctx)).filter(({ status }) => status?.listener !== 'public').map(({ id }) => id);
}

/** Those that answer and do not lead. The leader is only taken if it is the stack's only machine. */
export async function standbys(ctx: StepContext): Promise<readonly string[]> {
  const isAlone = membersOf(ctx.spec).length === 1;
  const all = await candidates(ctx);
  return all.filter(({ status }) => status !== null && (isAlone || !status.engine.is_leader)).map(({ id }) => id);
}

/** The machines that are not off. One that shares the leader's server comes last. */
async function candidates({ access, spec }: StepContext) {
  const wanted = membersOf(spec).map(({ machine_id }) => machine_id);
  const machines = (await access.platform.machines()).filter(({ state }) => state !== 'gone' && state !== 'stopped');
  const observed = await Promise.all(
    machines.map(async (machine) => {
      const status = await access.platform
        .agent(machine.id)
        .then((agent) => agent.status())
        .catch(() => null);
      return { ...machine, status };
    }),
  );
  const busy = observed.find(({ status }) => status?.engine.is_leader)?.host;
  const isBusy = ({ host }: (typeof observed)[number]) => Number(host !== undefined && host === busy);
  return observed
    .filter(({ id }) => wanted.includes(id))
    .sort((a, b) => isBusy(a) - isBusy(b) || a.slot.localeCompare(b.slot));
}
