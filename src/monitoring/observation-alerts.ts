import { selectors } from './scrape.js';

/** The alerts about what agents observe over time: paths, restarts, lost audit lines, and checks without a result. */
export function observationAlerts(environment: string) {
  const { of } = selectors(environment);
  const listener = of('quorate_listener_up');
  const listens = `on (environment, peer, path) ${listener} == 1`;
  // A firewall can also block a node's own probes.
  const serves = `on (environment, peer) (${listener} and on (environment, node) ${of('quorate_ready')} == 1)`;
  return [
    {
      name: 'QuorateClientPortFailing',
      severity: 'critical',
      when: `${of('quorate_listener_up', ',path="clients"')} == 0 and on (environment, node) ${of('quorate_ready')} == 1`,
      during: '2m',
      summary: "The clients' port of its server does not lead to {{ $labels.node }}",
      meaning: 'The node votes, but the clients of that server cannot connect.',
      guide: 'monitoring.md#blocked-paths',
    },
    {
      name: 'QuoratePathBlocked',
      severity: 'critical',
      // A firewall may rightly keep the other servers off the clients' port.
      when: `${of('quorate_path_up', ',path="peers"')} == 0 and ${listens} or ${of('quorate_path_up', ',path=~"api|cluster"')} == 0 and ${serves}`,
      during: '2m',
      summary: '{{ $labels.node }} cannot connect to {{ $labels.peer }} ({{ $labels.path }})',
      meaning: 'Open connections may still work, but the quorum can be lost at the next restart or election.',
      guide: 'monitoring.md#blocked-paths',
    },
    {
      name: 'QuorateEngineRestarting',
      severity: 'warning',
      when: `${of('quorate_engine_exits')} >= 3`,
      during: '1m',
      summary: 'The engine of {{ $labels.node }} has exited {{ $value }} times in an hour',
      meaning: 'Each time, the quorum is without it.',
      guide: 'monitoring.md#repeated-restarts',
    },
    {
      name: 'QuorateAuditDeviceFailing',
      severity: 'warning',
      when: `${of('quorate_audit_device_failing')} == 1`,
      during: '2m',
      summary: 'An audit device of {{ $labels.node }} fails',
      meaning: "The quorum is not in danger, but only the node's own audit log records requests.",
      guide: 'monitoring.md#an-audit-log-that-fails',
    },
    {
      name: 'QuorateAuditLinesDropped',
      severity: 'warning',
      when: `${of('quorate_audit_dropped_lines')} > 0 or increase(${of('quorate_audit_gaps')}[1h]) > 0`,
      during: '1m',
      summary: '{{ $labels.node }} has dropped audit lines',
      meaning: 'The quorum is not in danger, but the audit trail has a gap.',
      guide: 'monitoring.md#an-audit-log-that-is-not-shipped',
    },
    {
      name: 'QuorateCheckUnknown',
      severity: 'warning',
      when: `${of('quorate_check_overdue')} == 1`,
      during: '5m',
      summary: 'A check of {{ $labels.node }} has no result ({{ $labels.check }})',
      meaning: 'The alerts that rely on it cannot fire, whether or not the quorum is in danger.',
      guide: 'monitoring.md#what-healthy-means',
    },
  ] as const;
}
