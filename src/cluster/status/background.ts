import { counted } from '../../lib/index.js';
import { type BackgroundFailure, type EngineRelease, NO_CRL, type Problem } from '../../schema/index.js';
import { engineCommand } from '../mounts.js';
import { leaderOf, type Observation } from '../observe/observe.js';

/** One problem for each mount and kind of background work that fails, as the leader's agent reports it. */
export function failingBackground(observation: Observation, environment: string): Problem[] {
  const status = leaderOf(observation)?.status;
  const engine = status?.engine.release?.name ?? 'vault';
  return (status?.background?.failures ?? []).map((failure) => problemOf(failure, engine, environment));
}

/** A note if the leader's agent cannot query its engine. */
export function uncheckedBackground(observation: Observation): string[] {
  const reason = leaderOf(observation)?.status?.background?.unchecked;
  return reason
    ? [`The leader's agent (role agent) cannot check for irrevocable leases and expired CRLs: ${reason}`]
    : [];
}

function problemOf(
  { kind, mount, count, error }: BackgroundFailure,
  engine: EngineRelease['name'],
  environment: string,
): Problem {
  const command = (verb: string, path: string, ...rest: string[]) => engineCommand(engine, verb, path, ...rest);
  const logs = `\`quorate logs ${environment}\``;
  switch (kind) {
    case 'revocation':
      return {
        code: 'QRT-REVOCATION-FAILING',
        message: `${counted(count, 'lease')} of ${mount} cannot be revoked, so the credentials may still work: ${error}`,
        fix: `Fix the cause. The engine gives up after six attempts: then run ${command('read', 'sys/leases', 'type=irrevocable')}, and ${command('lease', 'revoke', '-sync', 'ID')} for each lease.`,
      };
    case 'rotation':
      return {
        code: 'QRT-ROTATION-FAILING',
        message: `the rotation of ${counted(count, 'static role')} of ${mount} fails: ${error}`,
        fix: `Fix the cause; the engine keeps trying. ${logs} shows every attempt.`,
      };
    case 'crl':
      return {
        code: 'QRT-CRL-STALE',
        message: `a CRL of ${mount} was not rebuilt: ${error}`,
        fix: `Run ${command('read', `${mount}crl/rotate`)}, and ${command('write', `${mount}config/crl`, 'auto_rebuild=true')}. If no client checks its CRLs, add ${NO_CRL} to the mount's description.`,
      };
    case 'periodic':
      return {
        code: 'QRT-PERIODIC-FAILING',
        message: `a periodic task of ${mount} fails: ${error}`,
        fix: `Fix the cause; the engine tries every minute. ${logs} shows every attempt.`,
      };
  }
}
