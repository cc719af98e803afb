import { leaderOf } from '../../../cluster/index.js';
import { duration, type MountLogins } from '../../../schema/index.js';
import type { Check } from '../check.js';
import { CLUSTER, okUnless, type Problem, unknown } from '../finding.js';

/** What an auth method of each type depends on. */
const DEPENDENCIES: Readonly<Record<string, string>> = {
  kubernetes: "that the nodes reach the API server, and that the token reviewer's account and role binding exist",
  jwt: "that the nodes reach the issuer's keys",
  oidc: 'that the nodes reach the identity provider, and that the client secret is valid',
  ldap: 'that the nodes reach the directory, and that the bind password is valid',
  cert: "that the clients' certificates and their CA have not expired",
  approle: "that the clients' secret IDs have not expired",
};

/** One problem for each auth method that refuses everybody, as the leader's agent reads it in the audit log. */
export const logins: Check<'cluster'> = {
  name: 'logins',
  observes: 'cluster',
  run({ observation, report }) {
    if (report.leader === null) return [unknown('no leader answers')];
    const mounts = leaderOf(observation)?.status?.logins ?? [];
    return okUnless(mounts.flatMap((mount) => refusals(mount, report.environment)));
  },
};

function refusals({ mount, type, refusing }: MountLogins, environment: string): Problem[] {
  if (refusing === undefined) return [];
  const dependency = Object.hasOwn(DEPENDENCIES, type) ? DEPENDENCIES[type] : "the method's configuration and roles";
  return [
    {
      code: 'QRT-LOGINS-REFUSED',
      severity: 'error',
      subject: CLUSTER,
      message: `${mount} has refused all ${refusing.count} logins in ${duration(Math.max(1_000, refusing.for_ms))}: ${refusing.error}`,
      fix: `Check ${dependency}. \`quorate logs ${environment}\` may show the engine's error. This clears with the next login that succeeds.`,
    },
  ];
}

export const CHECKS = [logins];
