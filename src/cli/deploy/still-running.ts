// An empty store or state does not show that an environment is gone: a new clone has neither.
import { readFile } from 'node:fs/promises';
import * as z from 'zod';
import { readSpec } from '../../cluster/index.js';
import { type Environment, environmentOf } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { assertNoMachinesAt, assertNotRunning, endpointOf } from '../../operations/deploy/existing-cluster.js';
import { hostsIn, isRemote } from '../../platforms/index.js';
import { environmentName, hasCode, onCode, QuorateError, reasonOf } from '../../schema/index.js';
import { hasStacks, synthesise } from '../../terraform/synthesis.js';
import { logInToHosts } from '../host-logins.js';

const site = z.object({ type: z.string(), region: z.string().optional() });
const remoteStack = z.object({ resource: z.object({ quorate_operator: z.object({ operator: z.object({ site }) }) }) });

/**
 * Checks that a destroy whose plan is empty leaves nothing running.
 *
 * @throws QuorateError `QRT-STORE-MISSING`, `QRT-STATE-OUTDATED`; also those of a login
 */
export async function assertNothingToDestroy(io: CommandIO, name: string, configurationFile: string): Promise<void> {
  // A stack without a cluster may have any name.
  if (!environmentName.safeParse(name).success) return;
  const environment = environmentOf(io.cwd, name);
  if (!(await readSpec(environment.store))) {
    await assertNotRunning(environment, null);
    return await checkPlatform(io, environment, configurationFile);
  }
  const machines = await (await environment.platformClient()).machines();
  if (machines.length === 0) return;
  throw new QuorateError(
    'QRT-STATE-OUTDATED',
    `Terraform's state is empty, but the store of ${name} lists the machines ${machines.map(({ id }) => id).join(', ')}`,
    'Nothing was destroyed. Correct the backend or restore the state: see "Recover a lost store or state" in the manual.',
  );
}

/**
 * Checks that an environment whose store has no cluster does not run where its stack specifies, if it has a stack.
 *
 * @throws QuorateError `QRT-STORE-MISSING`; also those of a login
 */
export async function assertNotDeployedElsewhere(io: CommandIO, environment: Environment): Promise<void> {
  if (!hasStacks(io.cwd)) return;
  io.note(`checking whether ${environment.name} runs elsewhere …`);
  const stack = await synthesise(io.cwd, environment.name, { note: () => undefined }).catch(
    onCode(null, 'QRT-SYNTH', 'QRT-REVIEW-PLAN'),
  );
  if (stack === null) return io.note('That is unknown: its stack is missing, or cannot be synthesized.');
  await logInToHosts(stack, io.cwd);
  await checkPlatform(io, environment, stack.configurationFile);
}

/** Asks the hosts, the cloud and the endpoint of a stack, as the plan of a first deploy does. */
async function checkPlatform({ note }: CommandIO, environment: Environment, configurationFile: string): Promise<void> {
  const configuration: unknown = JSON.parse(await readFile(configurationFile, 'utf8'));
  const site = remoteStack.safeParse(configuration).data?.resource.quorate_operator.operator.site;
  if (site === undefined) return;
  const hosts = hostsIn(configuration);
  const endpoint = endpointOf(configuration);
  const checks = await Promise.allSettled([
    ...hosts.map(async (host) => {
      const { hosting } = await environment.clientAt(site);
      await hosting?.assertFree(host, { nodes: [], virtual: undefined });
    }),
    assertNoMachinesAt(environment, site),
    assertNotRunning(environment, endpoint && { ...endpoint, isVirtual: false }),
  ]);
  const errors = checks.flatMap((check): unknown[] => (check.status === 'rejected' ? [check.reason] : []));
  const found = errors.find((error) => hasCode(error, 'QRT-STORE-MISSING', 'QRT-STORE-OUTDATED'));
  if (found) throw found;
  // This project has destroyed the environment, whose servers may have been returned since.
  if (await isRemote(environment)) for (const error of errors) note(`Not checked: ${reasonOf(error)}`);
  else if (errors.length > 0) throw errors[0];
  else if (hosts.length === 0)
    note(`This project has no record of ${environment.name}. If somebody else deployed it, it may still be running.`);
}
