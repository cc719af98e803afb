import {
  expiringAuthorities,
  failingBackground,
  isTakingOver,
  loginProblem,
  type Observation,
  uncheckedBackground,
} from '../../cluster/index.js';
import type { Authorities } from '../../custody/index.js';
import type { Problem } from '../../schema/index.js';

interface Context {
  readonly environment: string;
  readonly observation: Observation;
  /** Null if they cannot be read. */
  readonly authorities: Authorities | null;
  /** Whether an earlier release made the last deploy. */
  readonly isOlder: boolean;
}

/**
 * Adds what fails although the nodes serve: Quorate's login, CAs, and background work. Earlier releases did not check
 * these, so on their clusters they are only notes if they would change the exit code.
 */
export function withFindings(
  known: readonly Problem[],
  { environment, observation, authorities, isOlder }: Context,
): { readonly problems: Problem[]; readonly notes: string[] } {
  const problems = [
    ...failingLogin(observation, environment, known),
    ...known,
    ...(authorities ? expiringAuthorities(authorities, environment, Date.now()) : []),
    ...failingBackground(observation, environment),
  ];
  if (!isOlder || known.length > 0) return { problems, notes: uncheckedBackground(observation) };
  return { problems: [], notes: problems.map(({ code, message, fix }) => `${code}: ${message}. ${fix}`) };
}

function failingLogin({ observed }: Observation, environment: string, known: readonly Problem[]): Problem[] {
  const { cluster, opState } = observed;
  // Logins are not expected to work until these operations are finished.
  if (!cluster?.loginFailure || opState.joining !== null || opState.recovery !== null || isTakingOver(opState))
    return [];
  // A server error or a timeout is a symptom of those, for example of a failing audit log.
  if (cluster.loginFailure.kind === 'failed' && known.length > 0) return [];
  return [loginProblem(cluster.loginFailure, cluster.active, environment)];
}
