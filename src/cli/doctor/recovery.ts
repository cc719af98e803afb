import { readSpec } from '../../cluster/index.js';
import { assertOwnStore, openEnvironment } from '../../environment/index.js';
import { type Recovery, readRecovery } from '../../operations/backup/recovery.js';
import { readStatus } from '../../operations/status/status.js';
import { reasonOf } from '../../schema/index.js';
import { type Finding, ok, type Surroundings, warn } from './finding.js';

const CHECKS = { workstation: 'if computer lost', store: 'if store lost', servers: 'if servers lost' } as const;

/** What the loss of this computer, the store or all servers would mean, then each risk with its fix. It never fails. */
export async function checkRecovery(
  surroundings: Surroundings,
): Promise<{ readonly findings: readonly Finding[]; readonly recovery: Recovery | null }> {
  try {
    const recovery = await recoveryOf(surroundings);
    return { recovery, findings: recovery ? findingsOf(recovery) : [] };
  } catch (error) {
    const fix = "Run the command with an operator's access to the store.";
    return { recovery: null, findings: [warn('recovery', `could not be checked: ${reasonOf(error)}`, fix)] };
  }
}

async function recoveryOf({ project, environment: name, env }: Surroundings): Promise<Recovery | null> {
  if (name === null) return null;
  const environment = openEnvironment(project, name);
  await assertOwnStore(environment);
  const spec = await readSpec(environment.store);
  if (!spec) return null;
  const observed = spec.snapshots?.storage ? await readStatus(environment).catch(() => undefined) : undefined;
  return await readRecovery(environment, spec, observed, env);
}

function findingsOf({ scenarios, risks }: Recovery): readonly Finding[] {
  const answers = scenarios.map(
    ({ lost, at_risk, outcome }): Finding => ({ ...ok(CHECKS[lost], outcome), result: at_risk ? 'warn' : 'ok' }),
  );
  return [
    ...(answers.length > 0 ? answers : [ok('recovery', 'this is a lab: it is lost with this workstation')]),
    ...risks.map(({ message, fix }) => warn('recovery risk', message, fix)),
  ];
}
