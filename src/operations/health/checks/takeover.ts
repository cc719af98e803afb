import { dirname } from 'node:path';
import { foreignEngines, HostShell } from '../../../drivers/index.js';
import { MachineRegistry } from '../../../platforms/index.js';
import { ipOf, reasonOf } from '../../../schema/index.js';
import type { Check, DetailedObservation } from '../check.js';
import { type Finding, okUnless, type Problem, server, unknown } from '../finding.js';

const ANSWER_MS = 10_000;

/** Engines that run again on servers that were taken over. A server without a login is a problem of its own. */
export const takeover: Check<'details'> = { name: 'takeover', observes: 'details', run: returnedProcesses };

async function returnedProcesses({ environment, observation }: DetailedObservation): Promise<Finding[]> {
  const { name, store, paths } = environment;
  const { opState, custody, nodes } = observation.observed;
  if (opState.inPlace === undefined || opState.joining !== null || custody.state !== 'confirmed') return [];
  const running = (await new MachineRegistry(store).all()).filter(({ id }) =>
    nodes.some((node) => node.id === id && node.report),
  );
  const found = opState.inPlace.servers.map(async ({ ip, unit: replaced }) => {
    const host = running.find(({ address }) => ipOf(address) === ip)?.host;
    if (host === undefined) return [unknown(`the node on ${ip} does not answer`)];
    const way = { project: dirname(paths.root), signal: AbortSignal.timeout(ANSWER_MS) };
    const engines = await HostShell.on(host, way, foreignEngines).catch(reasonOf);
    if (typeof engines === 'string')
      return [
        unknown(
          `${host.address} was not checked for an old engine: ${engines}`,
          `Try again, or \`quorate doctor ${name}\`.`,
        ),
      ];
    const problems = engines.map(
      ({ pid, unit }): Problem => ({
        code: 'QRT-OLD-PROCESS',
        severity: 'error',
        subject: server(host.address),
        message: `${unit ?? `an engine (process ${pid})`} runs on ${host.address}, although Quorate has taken that server over`,
        fix: `Do not unseal it: with its outdated data it could revoke leases. Switch off whatever started it, then ${unit === replaced ? `replace it with a stand-in: \`npx quorate adopt ${name} --in-place\`` : 'stop it'}.`,
      }),
    );
    return okUnless(problems);
  });
  return (await Promise.all(found)).flat();
}

export const CHECKS = [takeover];
