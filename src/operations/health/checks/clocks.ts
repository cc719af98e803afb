import type { Check } from '../check.js';
import { node, okUnless, type Problem } from '../finding.js';

/** More would matter: certificates are valid from a minute before they are made, and leases are counted in seconds. */
const TOLERATED_SKEW_MS = 5_000;

/** On a node whose clock differs from this host's, certificates and leases begin and end at other times. */
export const clocks: Check<'cluster'> = {
  name: 'clocks',
  observes: 'cluster',
  run: ({ observation }) => okUnless(observation.nodes.flatMap(({ machine, skewMs }) => skew(machine.id, skewMs))),
};

function skew(id: string, skewMs: number | null): Problem[] {
  if (skewMs === null || Math.abs(skewMs) <= TOLERATED_SKEW_MS) return [];
  const how = skewMs > 0 ? 'ahead of' : 'behind';
  return [
    {
      code: 'QRT-CLOCK-SKEW',
      severity: 'error',
      subject: node(id),
      message: `the clock of ${id} is ${(Math.abs(skewMs) / 1_000).toFixed(1)} s ${how} this host's`,
      fix: "Synchronize both clocks with NTP. If all nodes differ by the same amount, this host's clock is wrong.",
    },
  ];
}

export const CHECKS = [clocks];
