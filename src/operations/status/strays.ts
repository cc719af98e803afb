// The problems that only a look at the servers themselves shows.
import {
  type Check,
  checkOf,
  list,
  type Observation,
  type Observed,
  observedWith,
  unknown,
} from '../../cluster/index.js';
import { earlierNodesIn, staleIn, staleNode, unclearNodes } from '../../environment/index.js';
import type { ServerFindings, Stray } from '../../platforms/index.js';
import { deployCommand, hasPortBlock, type Problem } from '../../schema/index.js';
import { asNote } from './findings.js';

interface Context {
  readonly environment: string;
  readonly observation: Observation;
  readonly servers: readonly ServerFindings[];
  /** Whether an earlier release made the last deploy. */
  readonly isOlder: boolean;
}

interface Report {
  readonly problems: Problem[];
  readonly notes: readonly string[];
  readonly checks: readonly Check[];
}

/** Adds stale nodes and misowned files to a report. On the cluster of an earlier release they change no exit code. */
export function withServers(known: Report, { environment, observation, servers, isOlder }: Context): Report {
  const risks = servers.flatMap(({ host, risks }) =>
    risks.map(({ problem, fix }) => `QRT-HOST-FIREWALL: on ${host.address}, ${problem}. ${fix}`),
  );
  const misowned = servers.flatMap((server) => server.misowned.map((id) => misownedFiles(environment, server, id)));
  const problems = [...misowned, ...withStale(known.problems, environment, observation.observed, servers)];
  const checks = [
    ...known.checks,
    ...serverCheck(
      observation,
      servers,
      problems.filter((one) => !known.problems.includes(one)),
    ),
  ];
  const notes = [...known.notes, ...risks];
  if (!isOlder || known.problems.length > 0) return { problems, notes, checks };
  return { problems: [], notes: [...notes, ...problems.map(asNote)], checks };
}

/** Empty unless nodes share their servers' addresses. */
function serverCheck({ nodes }: Observation, servers: readonly ServerFindings[], found: readonly Problem[]): Check[] {
  const hosts = nodes.flatMap(({ machine }) => (hasPortBlock(machine.address) ? (machine.host ?? []) : []));
  const unexamined = hosts.filter((address) => servers.every(({ host }) => host.address !== address));
  const findings = [...observedWith(found), ...unexamined.map((address) => unknown(`${address} was not examined`))];
  return hosts.length === 0 ? [] : [checkOf('servers', findings)];
}

function withStale(
  known: readonly Problem[],
  environment: string,
  observed: Observed,
  servers: readonly ServerFindings[],
): Problem[] {
  const problemOf = (stray: Stray): Problem => {
    const { code, message, fix } = staleNode(environment, stray, observed.cluster === null && stray.hasData);
    return { code, message, fix };
  };
  const stale = servers.flatMap(staleIn).map(problemOf);
  if (observed.cluster !== null) return [...stale, ...known];
  const earlier = earlierNodesIn(servers);
  if (earlier.length === 0 || observed.nodes.some(({ report }) => report?.hasData)) return [...known, ...stale];
  const unclear = unclearNodes(observed);
  const cause = reverted(environment, earlier, unclear);
  if (unclear.length > 0) return [...known, cause];
  // A total loss is a misreading here, and a restore would need the servers that have the only data.
  const restore = known.find(({ code }) => code === 'QRT-TOTAL-LOSS');
  const others = known.filter((one) => one !== restore);
  return [cause, ...others.map((one) => (one.fix === restore?.fix ? { ...one, fix: cause.fix } : one))];
}

function reverted(environment: string, earlier: readonly Stray[], unclear: readonly string[]): Problem {
  const command = `npx quorate recover quorum ${environment} --earlier-nodes`;
  const effect = 'the cluster continues with their data, without the writes since then';
  return {
    code: 'QRT-REVERTED',
    message: `the servers were reverted, or their disks restored: instead of the current nodes they have the earlier ${list(earlier.map(({ id, host }) => `${id} on ${host.address}`))}`,
    fix:
      unclear.length === 0
        ? `Run \`${command}\`: ${effect}. If the wrong disks are mounted, mount the right ones instead.`
        : `Bring back ${list(unclear)} first, which may have newer data. Otherwise, with \`${command}\`, ${effect}.`,
  };
}

function misownedFiles(environment: string, { host }: ServerFindings, id: string): Problem {
  return {
    code: 'QRT-HOST-FILES',
    message: `the files of ${id} on ${host.address} belong to another user, so the node cannot open them: a hardening run or a restore has changed their owner`,
    fix: `Run \`${deployCommand(environment)}\`: it gives them back.`,
  };
}
