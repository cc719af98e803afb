import { list } from '../../../cluster/index.js';
import { deployCommand, endsOfSupport, hasPortBlock, type StatusReport } from '../../../schema/index.js';
import type { Check } from '../check.js';
import { okUnless, server } from '../finding.js';

export const REBOOT_PENDING = 'QRT-REBOOT-PENDING';

const DAY_MS = 86_400_000;
const OLD_PACKAGES_MS = 90 * DAY_MS;
const NOTICE_MS = 180 * DAY_MS;

type Node = StatusReport['nodes'][number];

interface Advice {
  readonly code: string;
  readonly what: string;
  readonly fix: string;
}

/** Pending reboots, old packages and ends of support. Machines with the same advice share a problem. */
export const systems: Check<'cluster'> = {
  name: 'systems',
  observes: 'cluster',
  run({ report: { environment, nodes }, now }) {
    const shared = new Map<string, Advice & { readonly machines: Set<string> }>();
    for (const node of nodes) {
      for (const advice of adviceFor(environment, node, now)) {
        // A server has two nodes during an upgrade.
        const machines = shared.get(advice.what)?.machines ?? new Set<string>();
        shared.set(advice.what, { ...advice, machines: machines.add(node.host ?? node.id) });
      }
    }
    return okUnless(
      [...shared.values()].map(({ code, what, fix, machines }) => ({
        code,
        severity: 'warning',
        subject: server(...machines),
        message: `${what} on ${list([...machines])}`,
        fix,
      })),
    );
  },
};

function upgradeCommand(system: string): string {
  // Amazon Linux stays on the packages of its image unless it is told otherwise.
  if (system.startsWith('amzn ')) return 'dnf -y upgrade --releasever=latest';
  const hasDnf = /^(rhel|almalinux|rocky|centos|ol|fedora) /.test(system);
  return hasDnf ? 'dnf -y upgrade' : 'apt-get update && apt-get -y upgrade';
}

function adviceFor(environment: string, { system, address }: Node, now: number): Advice[] {
  if (!system) return [];
  const replace = `\`npx quorate upgrade ${environment} --base\`, then \`${deployCommand(environment)}\``;
  const fixes = hasPortBlock(address)
    ? {
        reboot: `Run \`quorate reboot ${environment} --if-needed\`.`,
        packages: `Run \`quorate reboot ${environment} --if-needed --run '${upgradeCommand(system.name)}'\`.`,
        system: 'Upgrade or replace the servers, one at a time.',
      }
    : {
        reboot: `Give the machines a newer stock image: ${replace}.`,
        packages: `Run ${replace}.`,
        system: 'Specify a newer system in the stack, and deploy.',
      };
  const advice: Advice[] = [];
  if (system.reboot_pending)
    advice.push({ code: REBOOT_PENDING, what: 'an update waits for a reboot', fix: fixes.reboot });
  if (system.packages_of !== null && now - Date.parse(system.packages_of) > OLD_PACKAGES_MS)
    advice.push({
      code: 'QRT-PACKAGES-OLD',
      what: `no package is newer than ${system.packages_of}`,
      fix: fixes.packages,
    });
  for (const { part, name, end } of endsOfSupport(system)) {
    if (Date.parse(end) - now > NOTICE_MS) continue;
    const fix = part === 'system' ? fixes.system : 'Update Quorate, and deploy.';
    advice.push({ code: 'QRT-END-OF-SUPPORT', what: `${name} gets no security updates after ${end}`, fix });
  }
  return advice;
}

export const CHECKS = [systems];
