import { list } from '../../cluster/index.js';
import { deployCommand, endsOfSupport, hasPortBlock, type Problem, type StatusReport } from '../../schema/index.js';

const DAY_MS = 86_400_000;
const OLD_PACKAGES_MS = 90 * DAY_MS;
const NOTICE_MS = 180 * DAY_MS;

type Node = Pick<StatusReport['nodes'][number], 'id' | 'address' | 'host' | 'system'>;

/** Pending reboots, old packages and ends of support. Machines with the same finding share a line. */
export function systemAdvice(environment: string, nodes: readonly Node[], now: number): Problem[] {
  const found = nodes.flatMap((node) => adviceFor(environment, node, now).map((advice) => ({ advice, node })));
  return [...new Map(found.map(({ advice }) => [advice.message, advice])).values()].map((advice) => {
    const affected = found.filter((one) => one.advice.message === advice.message);
    // A server has two nodes during an upgrade.
    const machines = new Set(affected.map(({ node }) => node.host ?? node.id));
    return { ...advice, message: `${advice.message} on ${list([...machines])}` };
  });
}

function upgradeCommand(system: string): string {
  // Amazon Linux stays on the packages of its image unless it is told otherwise.
  if (system.startsWith('amzn ')) return 'dnf -y upgrade --releasever=latest';
  const hasDnf = /^(rhel|almalinux|rocky|centos|ol|fedora) /.test(system);
  return hasDnf ? 'dnf -y upgrade' : 'apt-get update && apt-get -y upgrade';
}

function adviceFor(environment: string, { system, address }: Node, now: number): Problem[] {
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
  const advice: Problem[] = [];
  if (system.reboot_pending)
    advice.push({ code: 'QRT-REBOOT-PENDING', message: 'an update waits for a reboot', fix: fixes.reboot });
  if (system.packages_of !== null && now - Date.parse(system.packages_of) > OLD_PACKAGES_MS)
    advice.push({
      code: 'QRT-PACKAGES-OLD',
      message: `no package is newer than ${system.packages_of}`,
      fix: fixes.packages,
    });
  for (const { part, name, end } of endsOfSupport(system)) {
    if (Date.parse(end) - now > NOTICE_MS) continue;
    const fix = part === 'system' ? fixes.system : 'Update Quorate, and deploy.';
    advice.push({ code: 'QRT-END-OF-SUPPORT', message: `${name} gets no security updates after ${end}`, fix });
  }
  return advice;
}
