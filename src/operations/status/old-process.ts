import { dirname } from 'node:path';
import type { Observed } from '../../cluster/index.js';
import { foreignEngines, HostShell } from '../../drivers/index.js';
import type { Environment } from '../../environment/index.js';
import { MachineRegistry } from '../../platforms/index.js';
import { ipOf, type Problem } from '../../schema/index.js';

const ANSWER_MS = 10_000;

/** Engines that run again on servers that were taken over. A server without a login is a problem of its own. */
export async function returnedProcesses(
  { name, store, paths }: Environment,
  { opState, custody, nodes }: Observed,
): Promise<Problem[]> {
  if (opState.inPlace === undefined || opState.joining !== null || custody.state !== 'confirmed') return [];
  const running = (await new MachineRegistry(store).all()).filter(({ id }) =>
    nodes.some((node) => node.id === id && node.report),
  );
  const found = opState.inPlace.servers.map(async ({ ip, unit: replaced }) => {
    const host = running.find(({ address }) => ipOf(address) === ip)?.host;
    if (host === undefined) return [];
    const way = { project: dirname(paths.root), signal: AbortSignal.timeout(ANSWER_MS) };
    return (await HostShell.on(host, way, foreignEngines).catch(() => [])).map(
      ({ pid, unit }): Problem => ({
        code: 'QRT-OLD-PROCESS',
        message: `${unit ?? `an engine (process ${pid})`} runs on ${host.address}, although Quorate has taken that server over`,
        fix: `Do not unseal it: with its outdated data it could revoke leases. Switch off whatever started it, then ${unit === replaced ? `replace it with a stand-in: \`npx quorate adopt ${name} --in-place\`` : 'stop it'}.`,
      }),
    );
  });
  return (await Promise.all(found)).flat();
}
