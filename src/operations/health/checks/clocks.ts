import { faultsFor, SERVER_SYMPTOMS } from '../agents.js';
import type { Check } from '../check.js';
import { node, okUnless, type Problem } from '../finding.js';

/** More would matter: certificates are valid from a minute before they are made, and leases are counted in seconds. */
const TOLERATED_SKEW_MS = 5_000;

/** On a node whose clock differs from the others', or this host's, certificates and leases begin and end at other times. */
export const clocks: Check<'cluster'> = {
  name: 'clocks',
  observes: 'cluster',
  run(observed) {
    const known = faultsFor(observed, 'clocks');
    const others = observed.observation.nodes.filter(
      ({ status }) => !status?.faults.some(({ kind }) => kind === 'clock'),
    );
    return okUnless([...known, ...others.flatMap(({ machine, skewMs }) => skew(machine.id, skewMs))]);
  },
};

function skew(id: string, skewMs: number | null): Problem[] {
  if (skewMs === null || Math.abs(skewMs) <= TOLERATED_SKEW_MS) return [];
  const how = skewMs > 0 ? 'ahead of' : 'behind';
  return [
    {
      code: 'QRT-CLOCK-SKEW',
      severity: 'error',
      subject: node(id),
      // Certificates begin a minute before they are issued.
      ...(Math.abs(skewMs) > 60_000 && { explains: SERVER_SYMPTOMS }),
      message: `the clock of ${id} is ${(Math.abs(skewMs) / 1_000).toFixed(1)} s ${how} this host's`,
      fix: "Synchronize both clocks with NTP. If all nodes differ by the same amount, this host's clock is wrong.",
    },
  ];
}

export const CHECKS = [clocks];
