import { engineCommand, leaderOf } from '../../../cluster/index.js';
import { counted } from '../../../lib/index.js';
import { type BackgroundFailure, type EngineRelease, NO_CRL } from '../../../schema/index.js';
import { agentFindings } from '../agents.js';
import type { Check } from '../check.js';
import { CLUSTER, okUnless, type Problem, unknown } from '../finding.js';

/** One problem for each mount and kind of background work that fails, as the leader's agent reports it. */
export const background: Check<'cluster'> = {
  name: 'background',
  observes: 'cluster',
  run(observed) {
    const { environment, leader } = observed.report;
    const ofAgents = agentFindings(observed, 'background');
    if (leader === null) return [unknown('no leader answers'), ...ofAgents];
    const status = leaderOf(observed.observation)?.status;
    const engine = status?.engine.release?.name ?? 'vault';
    const problems = (status?.background?.failures ?? []).map((failure) => problemOf(failure, engine, environment));
    if (status?.background?.unchecked) problems.push(unchecked(status.background.unchecked, environment));
    return [...okUnless(problems), ...ofAgents];
  },
};

function unchecked(reason: string, environment: string): Problem {
  return {
    severity: 'notice',
    subject: CLUSTER,
    message: `The leader's agent (role agent) cannot check for irrevocable leases and expired CRLs: ${reason}`,
    fix: `\`quorate logs ${environment}\` shows its attempts.`,
  };
}

function problemOf(
  { kind, mount, count, error }: BackgroundFailure,
  engine: EngineRelease['name'],
  environment: string,
): Problem {
  const command = (verb: string, path: string, ...rest: string[]) => engineCommand(engine, verb, path, ...rest);
  const logs = `\`quorate logs ${environment}\``;
  const about = { severity: 'error', subject: CLUSTER } as const;
  switch (kind) {
    case 'revocation':
      return {
        ...about,
        code: 'QRT-REVOCATION-FAILING',
        message: `${counted(count, 'lease')} of ${mount} cannot be revoked, so the credentials may still work: ${error}`,
        fix: `Fix the cause. The engine gives up after six attempts: then run ${command('read', 'sys/leases', 'type=irrevocable')}, and ${command('lease', 'revoke', '-sync', 'ID')} for each lease.`,
      };
    case 'rotation':
      return {
        ...about,
        code: 'QRT-ROTATION-FAILING',
        message: `the rotation of ${counted(count, 'static role')} of ${mount} fails: ${error}`,
        fix: `Fix the cause; the engine keeps trying. ${logs} shows every attempt.`,
      };
    case 'crl':
      return {
        ...about,
        code: 'QRT-CRL-STALE',
        message: `a CRL of ${mount} was not rebuilt: ${error}`,
        fix: `Run ${command('read', `${mount}crl/rotate`)}, and ${command('write', `${mount}config/crl`, 'auto_rebuild=true')}. If no client checks its CRLs, add ${NO_CRL} to the mount's description.`,
      };
    case 'periodic':
      return {
        ...about,
        code: 'QRT-PERIODIC-FAILING',
        message: `a periodic task of ${mount} fails: ${error}`,
        fix: `Fix the cause; the engine tries every minute. ${logs} shows every attempt.`,
      };
  }
}

export const CHECKS = [background];
