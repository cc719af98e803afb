import {
  agentFindings,
  badProblems,
  type Check,
  checkOf,
  electionFindings,
  expiringAuthorities,
  type Finding,
  failingBackground,
  GOOD,
  isTakingOver,
  loginProblem,
  lostAuditFindings,
  type Observation,
  observedWith,
  overdueProblems,
  pastIncidents,
  restartFindings,
  uncheckedBackground,
  unknown,
} from '../../cluster/index.js';
import type { Authorities } from '../../custody/index.js';
import type { Problem } from '../../schema/index.js';
import type { NetworkFindings } from './network.js';

export interface FindingsContext {
  readonly environment: string;
  readonly observation: Observation;
  /** Null if they cannot be read. */
  readonly authorities: Authorities | null;
  /** What the leader was asked for and did not report, such as `settings`. */
  readonly unread: readonly string[];
  readonly network: NetworkFindings;
  /** Of the servers that were taken over. */
  readonly oldProcesses: readonly Finding[];
  /** Whether the last deploy was made by a release with other policies. */
  readonly isOlder: boolean;
  /** Whether it was made by a release whose agents report no observations. */
  readonly isUnobserved: boolean;
}

interface Findings {
  readonly problems: Problem[];
  readonly notes: string[];
  readonly checks: Check[];
}

export const asNote = ({ code, message, fix }: Problem) => `${code}: ${message}. ${fix}`;

/**
 * Adds what fails although the nodes serve, and what could not be checked. On clusters of releases that did not have a
 * check, its problems are only notes if they would change the exit code.
 */
export function withFindings(known: readonly Problem[], context: FindingsContext): Findings {
  const { environment, observation, authorities, isOlder, isUnobserved } = context;
  const login = failingLogin(observation, environment, known);
  const expiring = authorities ? expiringAuthorities(authorities, environment, Date.now()) : [];
  const background = failingBackground(observation, environment);
  const established = [...login, ...known, ...expiring, ...background];
  const isMuted = isOlder && known.length === 0;

  const byCheck = findingsByCheck(context, { cluster: [...login, ...known], expiring, background });
  const findings = Object.values(byCheck).flat();
  const added = distinct(badProblems(findings).filter((problem) => !established.includes(problem)));
  // Whatever else is wrong explains why a check has no result.
  if (established.length + added.length === 0) added.push(...overdueProblems(findings));
  return {
    problems: [...(isMuted ? [] : established), ...(isUnobserved ? [] : added)],
    notes: [
      ...(isMuted ? established.map(asNote) : uncheckedBackground(observation)),
      ...[...(isUnobserved ? added : []), ...pastIncidents(observation, environment)].map(asNote),
    ],
    checks: Object.entries(byCheck).map(([name, found]) => checkOf(name, found)),
  };
}

/** The codes of `known` problems that a check of the agents has found. */
const CODES = {
  replication: /^QRT-(CUT-OFF|CLUSTER-PORT)$/,
  audit: /-AUDIT-/,
  snapshots: /-SNAPSHOT-/,
  settings: /^QRT-(UNFINISHED|NAMESPACE-SEALED)$/,
} as const;

function findingsByCheck(
  { environment, observation, authorities, unread, network, oldProcesses }: FindingsContext,
  { cluster, expiring, background }: Readonly<Record<'cluster' | 'expiring' | 'background', readonly Problem[]>>,
): Readonly<Record<string, readonly Finding[]>> {
  const among = (codes: RegExp) => observedWith(cluster.filter(({ code }) => codes.test(code)));
  const ofAgents = (check: 'replication' | 'audit' | 'snapshots') => [
    ...among(CODES[check]),
    ...agentFindings(observation, check, environment),
  ];
  const { cluster: led, differences } = observation.observed;
  const leader = led?.active;
  const again = `Try again. If it lasts, \`quorate logs ${environment}\` shows why the leader does not answer.`;
  const byLeader = leader === undefined ? unknown('no leader answers') : GOOD;
  return {
    nodes: observedWith(cluster.filter(({ code }) => !Object.values(CODES).some((codes) => codes.test(code)))),
    peers: network.peers,
    ...(network.clients.length > 0 && { clients: network.clients }),
    replication: ofAgents('replication'),
    restarts: restartFindings(observation, environment),
    elections: electionFindings(observation, environment),
    audit: [...ofAgents('audit'), ...lostAuditFindings(observation)],
    snapshots: [byLeader, ...ofAgents('snapshots')],
    background: [byLeader, ...observedWith(background), ...agentFindings(observation, 'background', environment)],
    settings: [
      led?.membership ? GOOD : unknown('there is no login to a leader'),
      ...differences.map((difference) => unknown(`a deploy may be needed: ${difference}`)),
      ...among(CODES.settings),
      ...unread.map((what) => unknown(`the leader ${leader} did not report its ${what}`, again)),
    ],
    authorities: authorities
      ? observedWith(expiring)
      : [
          unknown(
            'the CAs cannot be read, so their expiry is not known',
            `\`quorate doctor ${environment}\` shows why.`,
          ),
        ],
    ...(oldProcesses.length > 0 && { takeover: oldProcesses }),
  };
}

/** A firewall can be the cause for both peers and clients. */
function distinct(problems: readonly Problem[]): Problem[] {
  return [...new Map(problems.map((problem) => [problem.message, problem])).values()];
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
