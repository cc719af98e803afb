// The end of a deploy whose stack has an operations host.
import { environmentOf, findProjectDir, locationsOf } from '../../environment/index.js';
import { type CommandIO, interruptible, isCi } from '../../lib/index.js';
import { readRecovery } from '../../operations/backup/recovery.js';
import { finishSetUp } from '../../operations/set-up/finish.js';
import { isOnHost, layoutOf, movedLocations, type Service } from '../../operations/set-up/service-layout.js';
import { readStack } from '../../operations/store/stack.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import { configurationStacks } from '../../terraform/configuration-stacks.js';
import type { StackPlan } from '../../terraform/stack-plan.js';
import { deployed } from '../day-two.js';
import { holdingOf } from '../keys/recipes.js';
import { exportForHandOut } from '../unseal/write-shares.js';
import { plannedService } from './planned-resources.js';

/**
 * The planned service, if the store is not on its host yet.
 *
 * @throws QuorateError `QRT-SET-UP` if this deploy could not move it
 */
export function unfinishedService(io: CommandIO, plan: StackPlan): Service | null {
  const service = plannedService(plan);
  if (!service) return null;
  const projectDir = findProjectDir(io.cwd);
  if (movedLocations(projectDir, service).isComplete)
    return !isCi(io) && hasStateElsewhere(projectDir, service) ? service : null;
  const refusal = (why: string, fix: string) =>
    new QuorateError(
      'QRT-SET-UP',
      `store and state cannot move to ${service.host.address}: ${why}`,
      `Nothing was changed. ${fix}`,
    );
  if (isCi(io))
    throw refusal('that edits cdktf.json, and CI is set', 'Deploy once from a workstation, and commit the file.');
  if (readStack({ ...plan, name: service.environment }).state !== 'remote') return service;
  throw refusal('the stack has a remote backend', 'Remove `operationsHost`, and use `quorate heal --install`.');
}

/** Whether a configuration stack is new, or its move was interrupted. */
function hasStateElsewhere(projectDir: string, service: Service): boolean {
  const { states } = locationsOf(projectDir);
  return configurationStacks(projectDir).some(
    ({ name, stateWith }) => stateWith === service.environment && !isOnHost(states[name], service),
  );
}

/** Finishes the set-up. Returns the lines about what only people can do, which also matter after a failure. */
export async function finishDeploy(io: CommandIO, service: Service, plan: StackPlan) {
  const { environment: name, host } = service;
  const todo: string[] = [];
  const warn = (summary: string, detail: string) => io.note(`Warning: ${summary}\n${detail}`);
  const failure = await interruptible(async (signal) => {
    const context = { environment: environmentOf(io.cwd, name), signal, progress: io.note, warn };
    await finishSetUp(context, service, readStack({ ...plan, name }));
    return null;
  }).catch((error: unknown) => String(error));
  // Last, so that the run that finishes an interrupted set-up names the files.
  todo.push(
    ...(await exportOnce(io, name).catch((error: unknown) => [
      `Export the shares, which has failed: ${reasonOf(error)}`,
    ])),
  );
  if (movedLocations(findProjectDir(io.cwd), service).store) {
    todo.unshift(`Commit cdktf.json: the store is now on ${host.address}.`);
    todo.push(`For each colleague's account, run on ${host.address}: sudo gpasswd --add NAME ${layoutOf(name).group}`);
  }
  todo.push(`Work through \`npx quorate doctor ${name}\`.`);
  return { failure, lines: ['\nWhat is left for people:', ...todo.map((line) => `  ${line}`)] };
}

/** Exports the shares unless that was done before, and returns what to do with them. */
async function exportOnce(io: CommandIO, name: string): Promise<readonly string[]> {
  const { environment, spec } = await deployed(io.cwd, name);
  if (
    !(await readRecovery(environment, spec))?.risks.some(
      ({ id }) => id === 'shares-not-exported' || id === 'kit-outdated',
    )
  )
    return [];
  const { keyFile } = await holdingOf(io.env, environment, spec);
  return [
    ...(await exportForHandOut(io, { environment, spec })),
    ...(keyFile ? [`Back up your private key, apart from those files: ${keyFile}`] : []),
  ];
}
