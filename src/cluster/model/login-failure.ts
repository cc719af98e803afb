import { CERTIFICATE_MOUNT, deployCommand, type Problem } from '../../schema/index.js';

/** Why one of Quorate's own roles cannot work on the active node. */
export interface LoginFailure {
  readonly role: string;
  /**
   * - `mfa`: a login enforcement demands a second factor.
   * - `forbidden`: the login is answered with 403, and `rejected` with 400.
   * - `denied`: the login succeeds, and a request with its token is denied.
   * - `failed`: any other error, or no answer. It may be temporary.
   */
  readonly kind: 'mfa' | 'forbidden' | 'rejected' | 'denied' | 'failed';
  /** The request and its answer. */
  readonly reason: string;
}

/** The failure with its possible causes, most of which are rules outside of Quorate's own settings. */
export function loginProblem({ role, kind, reason }: LoginFailure, leader: string, environment: string): Problem {
  const mount = `auth/${CERTIFICATE_MOUNT}/`;
  const admin = `With an administrator's token, or one from \`quorate keys root ${environment}\`,`;
  const repair = `\`${deployCommand(environment)}\` restores Quorate's own roles and policies; if it is refused, use \`quorate configure ${environment} --root\`.`;
  const fixes = {
    mfa: `${admin} change that rule below identity/mfa/login-enforcement so that it covers neither ${mount} nor its entities: list your own mounts in auth_method_accessors, instead of the type cert.`,
    forbidden: `${admin} check that the entity with the alias 'quorate ${role}' is not disabled, that ${mount} is enabled, and that ${mount}certs/${role} has no token_bound_cidrs. ${repair}`,
    rejected: `${admin} check ${mount}certs/${role} and ${mount}crls. Check this host's clock too. ${repair}`,
    denied: `${admin} check that no policy of the entity with the alias 'quorate ${role}', or of its groups, denies that path. ${repair}`,
    failed: `Try again. If it lasts, check this host's connection to the node, and \`quorate logs ${environment} ${leader}\`.`,
  };
  const what = kind === 'denied' ? 'is denied access after its login' : 'cannot log in';
  return {
    code: 'QRT-LOGIN-FAILED',
    message: `${leader} is active, but Quorate's role ${role} ${what}: ${reason}`,
    fix: fixes[kind],
  };
}
