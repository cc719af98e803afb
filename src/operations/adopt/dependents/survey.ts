import type { OldInstallation } from '../../../cluster/index.js';
import type { ClientAccess, HostShell } from '../../../drivers/index.js';
import type { AuditDevice } from '../../../engine/index.js';
import { auditTrail, closedSockets } from '../audit-trail.js';
import type { Settings } from '../installation/settings.js';
import type { PlannedStack } from '../preflight/stack.js';
import { automationOn } from './automation.js';
import type { Dependent } from './dependent.js';
import { configuredDependents } from './listeners.js';

/** A server with an old installation, before or after its takeover. */
interface Installed {
  readonly shell: HostShell;
  readonly installation: Pick<OldInstallation, 'unit' | 'raftPath' | 'configPaths' | 'api'>;
  readonly settings: Settings;
  readonly firewall: ClientAccess;
}

/**
 * Everything on one server that relies on its old installation, and what the stack's nodes do to it. Changes nothing.
 *
 * @param devices the answer of `sys/audit`
 */
export async function dependentsOn(
  { shell, installation, settings, firewall }: Installed,
  stack: PlannedStack,
  devices: Readonly<Record<string, AuditDevice>>,
): Promise<Dependent[]> {
  const audit = { ...auditSettingsOf(stack), closedSockets: await closedSockets(shell, devices) };
  return [
    ...(await automationOn(shell, installation)),
    ...configuredDependents(settings, stack.loopback_listener),
    ...auditTrail(devices, audit).dependents,
    ...firewallDependents(firewall, stack),
  ];
}

export function auditSettingsOf({ engine, audit_files: auditFiles, engine_options }: PlannedStack) {
  return { engine, auditFiles, configuration: engine_options.configuration };
}

function firewallDependents(firewall: ClientAccess, { access, admitted, port }: PlannedStack): Dependent[] {
  const leftOut = firewall.leftOut(access);
  const clients = {
    id: 'clients',
    name: `the access of ${leftOut}`,
    outcome: 'ends: the firewall admits them, and the stack does not',
    fix: 'Add them to `clients` of Platform.hosts.',
  };
  return [
    ...(leftOut.isEmpty ? [] : [clients]),
    ...firewall.forwardingRules.map((rule) => ({
      id: 'port-forwarding',
      name: `the rule \`${rule}\``,
      outcome: `leads to port ${port}, on which no process listens any more`,
      fix: `Move its clients to port ${port}, or forward them with a proxy.`,
    })),
    ...firewall.untranslatable(admitted).map((rule) => ({
      id: 'firewall',
      name: `the rule \`${rule}\``,
      outcome: 'does not apply to a node, which admits the `clients` of the stack',
    })),
  ];
}
