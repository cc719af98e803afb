import { list } from '../../../cluster/index.js';
import { earlierNodesIn, movedNode, staleIn, staleNode, unclearNodes } from '../../../environment/index.js';
import type { ServerFindings, Stray } from '../../../platforms/index.js';
import { deployCommand, hasPortBlock } from '../../../schema/index.js';
import { SERVER_SYMPTOMS, withLostLeader } from '../agents.js';
import type { Check, DetailedObservation } from '../check.js';
import { node, ok, type Problem, server, unknown } from '../finding.js';
import { NODE_SYMPTOMS } from './operations.js';
import { MEMORY_FIX } from './resources.js';

/** What only the servers themselves show: stale nodes, files of another owner, and firewall rules that will do harm. */
export const servers: Check<'details'> = {
  name: 'servers',
  observes: 'details',
  run(observed) {
    const { spec, observation, servers: examined } = observed;
    const hosts = observation.nodes.flatMap(({ machine }) =>
      hasPortBlock(machine.address) ? (machine.host ?? []) : [],
    );
    const isExamined = (address: string) => examined.some(({ host }) => host.address === address);
    return [
      ...examined.flatMap((one) => one.misowned.map((id) => misownedFiles(spec.environment, one, id))),
      ...withLostLeader(
        examined.flatMap((one) => [...movedNodes(observed, one), ...starvedNodes(observed, one)]),
        observed,
      ),
      ...strayNodes(observed),
      ...examined.flatMap(firewallRisks),
      ...hosts.map((address) => (isExamined(address) ? ok() : unknown(`${address} was not examined`))),
    ];
  },
};

/** The nodes of other servers are reported as misplaced. */
function movedNodes({ report }: DetailedObservation, { host, moved, strays }: ServerFindings): Problem[] {
  return moved
    .filter(({ id }) => strays.every((stray) => stray.id !== id))
    .map((one) => {
      const { code, message, fix } = movedNode(report.environment, host.address, one, report.leader !== null);
      const explains = [...SERVER_SYMPTOMS, 'QRT-MACHINE-START'];
      return { code, severity: 'error', subject: node(one.id), explains, message, fix };
    });
}

/** Without memory, an agent cannot report that it has none. */
function starvedNodes({ report }: DetailedObservation, { host, starved }: ServerFindings): Problem[] {
  return report.nodes
    .filter((one) => starved.includes(one.id) && (one.state === 'down' || one.state === 'unknown'))
    .map(({ id }) => ({
      code: 'QRT-NODE-MEMORY',
      severity: 'error',
      subject: node(id),
      explains: SERVER_SYMPTOMS,
      message: `${host.address} has run out of memory, and ${id} does not answer`,
      fix: MEMORY_FIX,
    }));
}

function strayNodes({ spec: { environment }, observation: { observed }, servers }: DetailedObservation): Problem[] {
  const earlier = earlierNodesIn(servers);
  const hasData = observed.cluster !== null || observed.nodes.some(({ report }) => report?.hasData);
  if (hasData || earlier.length === 0) {
    return servers.flatMap(staleIn).map((stray) => {
      const { code, message, fix } = staleNode(environment, stray, observed.cluster === null && stray.hasData);
      return { code, severity: 'error', subject: server(stray.host.address), message, fix };
    });
  }
  const unclear = unclearNodes(observed);
  const problem = reverted(environment, earlier, unclear);
  if (unclear.length > 0) return [problem];
  // A restore would need the servers that have the only data.
  return [{ ...problem, explains: NODE_SYMPTOMS, disproves: ['QRT-TOTAL-LOSS'] }];
}

function reverted(environment: string, earlier: readonly Stray[], unclear: readonly string[]): Problem {
  const command = `npx quorate recover quorum ${environment} --earlier-nodes`;
  const effect = 'the cluster continues with their data, without the writes since then';
  return {
    code: 'QRT-REVERTED',
    severity: 'error',
    subject: server(...earlier.map(({ host }) => host.address)),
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
    severity: 'error',
    subject: node(id),
    message: `the files of ${id} on ${host.address} belong to another user, so the node cannot open them: a hardening run or a restore has changed their owner`,
    fix: `Run \`${deployCommand(environment)}\`: it gives them back.`,
  };
}

function firewallRisks({ host, risks }: ServerFindings): Problem[] {
  return risks.map(({ problem, fix }) => ({
    code: 'QRT-HOST-FIREWALL',
    severity: 'notice',
    subject: server(host.address),
    message: `on ${host.address}, ${problem}`,
    fix,
  }));
}

export const CHECKS = [servers];
