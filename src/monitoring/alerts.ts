import {
  type BackgroundKind,
  engineName,
  type ReleaseData,
  releasesWithGap,
  shippedReleaseData,
} from '../schema/index.js';
import { observationAlerts } from './observation-alerts.js';
import { resourceAlerts } from './resource-alerts.js';
import { selectors } from './scrape.js';

/** An alert as people see it, and the condition that raises it. Texts may contain templates of Prometheus. */
export interface Alert {
  readonly name: string;
  /** `critical`: clients cannot work, or cannot after the next fault. */
  readonly severity: 'critical' | 'warning';
  /** PromQL. */
  readonly when: string;
  /** How long the condition has to last. */
  readonly during: string;
  readonly summary: string;
  /** What this means for the quorum. */
  readonly meaning: string;
  /** Page of the guides that fixes it, with its heading. */
  readonly guide: string;
}

/** Series that several rules and the dashboard use, by name. */
export function recordings(environment: string): Readonly<Record<string, string>> {
  const { of, up } = selectors(environment);
  // Without any answer the sum is 0, as long as Prometheus knows where it asks.
  const sum = (metric: string) => `sum by (environment) (${of(metric)}) or sum by (environment) (0 * ${up})`;
  const active = of('quorate_engine_active');
  return {
    'environment:quorate_ready:sum': sum('quorate_ready'),
    'environment:quorate_engine_active:sum': sum('quorate_engine_active'),
    'environment:quorate_nodes_wanted:max': `max by (environment) (${of('quorate_nodes_wanted')})`,
    // What changed and did not fall has risen: a node came to lead.
    'environment:quorate_leader_changes:1h': `sum by (environment) (changes(${active}[1h]) - resets(${active}[1h]))`,
    'environment:quorate_leases:max': `max by (environment) (${of('quorate_leases')})`,
    'environment:quorate_snapshot_age_seconds:min': `min by (environment) (time() - (${of('quorate_snapshot_newest_seconds')} > 0))`,
  };
}

/** All alerts of an environment, the most urgent first. */
export function alerts(environment: string, releases: ReleaseData = shippedReleaseData()): readonly Alert[] {
  return [
    ...quorumAlerts(environment),
    ...nodeAlerts(environment),
    ...observationAlerts(environment),
    ...resourceAlerts(environment),
    ...backgroundAlerts(environment),
    ...careAlerts(environment, releases),
  ];
}

const REPAIRS = 'troubleshooting.md#find-the-fix';

function quorumAlerts(environment: string): Alert[] {
  const { of, up } = selectors(environment);
  const [ready, wanted] = [of('environment:quorate_ready:sum'), of('environment:quorate_nodes_wanted:max')];
  return [
    {
      name: 'QuorateNoLeader',
      severity: 'critical',
      when: `${of('environment:quorate_engine_active:sum')} == 0`,
      during: '1m',
      summary: `${environment} has no leader`,
      meaning: 'There is no quorum, or its nodes cannot agree. Nothing can be read or written.',
      guide: REPAIRS,
    },
    {
      name: 'QuorateNoSpareNode',
      severity: 'critical',
      when: `${ready} <= floor(${wanted} / 2) + 1 and ${wanted} > 1`,
      during: '5m',
      summary: `${environment} does not survive the loss of another node`,
      meaning:
        'Only {{ $value }} nodes serve. That is no more than a quorum: the next node that fails stops the cluster.',
      guide: REPAIRS,
    },
    {
      name: 'QuorateBelowDesign',
      severity: 'warning',
      when: `${ready} < ${wanted}`,
      during: '10m',
      summary: `Fewer nodes of ${environment} serve than its stack has`,
      meaning: 'Only {{ $value }} nodes serve. The quorum survives fewer losses than it was designed for.',
      guide: REPAIRS,
    },
    {
      name: 'QuorateLeadershipUnstable',
      severity: 'warning',
      when: `${of('environment:quorate_leader_changes:1h')} > 3`,
      during: '1m',
      summary: `The leader of ${environment} changed {{ $value }} times in an hour`,
      meaning: 'The voters keep losing contact. Each election stops all writes for some seconds.',
      guide: 'monitoring.md#unstable-leadership',
    },
    {
      name: 'QuorateNotWatched',
      severity: 'warning',
      when: `absent(${up})`,
      during: '10m',
      summary: `Prometheus finds no machine of ${environment}`,
      meaning: 'Nobody knows whether there is a quorum: no other alert of this environment can fire.',
      guide: 'monitoring.md#no-machine-is-found',
    },
  ];
}

function nodeAlerts(environment: string): Alert[] {
  const { of, up } = selectors(environment);
  const auditFault = of('quorate_node_fault', ',kind=~"audit|unrecorded"');
  // Without a leader, every node that is left looks cut off.
  const cutOff = of('quorate_node_fault', ',kind=~"log|leader"');
  const leaderless = `${of('environment:quorate_engine_active:sum')} == 0`;
  // A new node is sealed, and its engine does not run yet. That is not a fault before it is admitted.
  const admitted = `${of('quorate_admitted')} == 1`;
  return [
    {
      name: 'QuorateNodeSealed',
      severity: 'warning',
      when: `${of('quorate_engine_sealed')} == 1 and ${admitted}`,
      during: '2m',
      summary: '{{ $labels.node }} is sealed',
      meaning: 'It has its vote and cannot use it: for the quorum it counts as lost.',
      guide: 'monitoring.md#a-sealed-node',
    },
    {
      name: 'QuorateEngineDown',
      severity: 'warning',
      when: `${of('quorate_engine_up')} == 0 and ${admitted}`,
      during: '2m',
      summary: 'The engine of {{ $labels.node }} does not answer',
      meaning: 'For the quorum the node counts as lost until its engine answers.',
      guide: REPAIRS,
    },
    {
      name: 'QuorateNodeApart',
      severity: 'warning',
      when: `${of('quorate_node_fault')} == 1 unless ${auditFault} unless (${cutOff} and on (environment) ${leaderless})`,
      during: '2m',
      summary: '{{ $labels.node }} is not participating in its cluster ({{ $labels.kind }})',
      meaning: 'Its engine may run and answer, and still it counts as lost for the quorum.',
      guide: 'monitoring.md#a-node-that-does-not-participate',
    },
    {
      name: 'QuorateAuditLogFailing',
      severity: 'critical',
      when: `${auditFault} == 1`,
      during: '30s',
      summary: '{{ $labels.node }} does not record requests in its audit log',
      meaning: 'As the leader it fails requests, or serves them without a record. Another node takes over if it can.',
      guide: 'monitoring.md#an-audit-log-that-fails',
    },
    {
      name: 'QuorateAgentDown',
      severity: 'warning',
      when: `${up} == 0`,
      during: '5m',
      summary: 'The agent of {{ $labels.node }} does not answer',
      meaning: 'The machine may be lost, and its vote with it. Its engine may also continue without being watched.',
      guide: REPAIRS,
    },
    {
      name: 'QuorateCertificateEnding',
      severity: 'warning',
      when: `(${of('quorate_certificate_not_after_seconds')} > 0) - time() < 14 * 86400`,
      during: '1h',
      summary: 'The certificate of {{ $labels.node }} expires in {{ $value | humanizeDuration }}',
      meaning: 'It was not renewed, or a CA in its chain expires. Then no other node and no client connects to it.',
      guide: 'certificates.md',
    },
    {
      name: 'QuorateNamesCertificateEnding',
      severity: 'warning',
      when: `${of('quorate_names_certificate_left')} < 0.25`,
      during: '1h',
      summary:
        'The certificate that {{ $labels.node }} shows to clients has {{ $value | humanizePercentage }} of its lifetime left',
      meaning:
        'It was not renewed by a deploy or `quorate certs renew`, or a CA in its chain expires. Then no client connects.',
      guide: 'certificates.md',
    },
  ];
}

function backgroundAlerts(environment: string): Alert[] {
  const { of } = selectors(environment);
  const failing = (kind: BackgroundKind) =>
    ({
      severity: 'warning',
      when: `max by (environment) (${of('quorate_background_failures', `,kind="${kind}"`)}) > 0`,
      during: '5m',
      guide: 'monitoring.md#background-work-that-fails',
    }) as const;
  return [
    {
      ...failing('revocation'),
      name: 'QuorateRevocationsFailing',
      summary: `${environment} cannot revoke {{ $value | humanize }} leases`,
      meaning: 'The quorum is not in danger, but expired credentials may still work.',
    },
    {
      ...failing('rotation'),
      name: 'QuorateRotationsFailing',
      summary: `${environment} cannot rotate {{ $value }} static roles`,
      meaning: 'The quorum is not in danger, but old passwords stay in use.',
    },
    {
      ...failing('crl'),
      name: 'QuorateCrlStale',
      summary: `A CRL of ${environment} was not rebuilt`,
      meaning: "The quorum is not in danger, but clients that check an expired CRL reject its issuer's certificates.",
    },
    {
      ...failing('periodic'),
      name: 'QuoratePeriodicTaskFailing',
      summary: `A periodic task of a mount of ${environment} fails`,
      meaning: 'The quorum is not in danger, but the mount does not clean up or roll back.',
    },
  ];
}

function careAlerts(environment: string, releases: ReleaseData): Alert[] {
  const { of } = selectors(environment);
  const leases = of('environment:quorate_leases:max');
  const period = `max by (environment) (${of('quorate_snapshot_period_seconds')})`;
  const old = engineName.options.map((name) =>
    of('quorate_engine_info', `,name="${name}",version=~"${releasesWithGap(name, releases)}"`),
  );
  return [
    {
      name: 'QuorateSnapshotLate',
      severity: 'warning',
      when: `${of('environment:quorate_snapshot_age_seconds:min')} > 2 * ${period} + 60`,
      during: '5m',
      summary: `The newest snapshot of ${environment} is {{ $value | humanizeDuration }} old`,
      meaning: 'If the quorum is lost permanently, everything since then is lost.',
      guide: 'restore.md#snapshots',
    },
    {
      name: 'QuorateSnapshotFailed',
      severity: 'warning',
      when: `${of('quorate_snapshot_failed_seconds')} > 0`,
      during: '5m',
      summary: '{{ $labels.node }} cannot take a snapshot',
      meaning: 'The quorum is not in danger, but what is written now is in no snapshot.',
      guide: 'restore.md#snapshots',
    },
    {
      name: 'QuorateSnapshotUncopied',
      severity: 'warning',
      when: `${of('quorate_snapshots_uncopied')} > 0`,
      during: '30m',
      summary: '{{ $value }} snapshots of {{ $labels.node }} have no copy in object storage',
      meaning: 'If all machines are lost with the quorum, these snapshots are lost with them.',
      guide: 'restore.md#snapshots',
    },
    {
      name: 'QuorateAuditRefusing',
      severity: 'critical',
      when: `${of('quorate_audit_refusing')} == 1`,
      during: '1m',
      summary: 'The engine of {{ $labels.node }} refuses every request',
      meaning: 'It has no disk space for its audit log. It still votes, but serves nobody; the other nodes may follow.',
      guide: 'monitoring.md#an-audit-log-that-is-not-shipped',
    },
    {
      name: 'QuorateAuditUnshipped',
      severity: 'warning',
      when: `${of('quorate_audit_failed_seconds')} > 0 or ${of('quorate_audit_unshipped_bytes')} > 64 * 1024 ^ 2`,
      during: '10m',
      summary: 'The audit log of {{ $labels.node }} is not shipped',
      meaning:
        'The quorum is not in danger yet. Without disk space the node deletes lines or refuses requests, as the stack specifies.',
      guide: 'monitoring.md#an-audit-log-that-is-not-shipped',
    },
    {
      name: 'QuorateRequestsFailing',
      severity: 'warning',
      // An election or a rollout is over before this has lasted long enough.
      when: `sum by (environment) (increase(${of('quorate_requests_failed')}[10m])) > 10`,
      during: '15m',
      summary: `${environment} failed to answer {{ $value | humanize }} requests in ten minutes`,
      meaning: 'The quorum is not in danger, but clients keep getting server errors.',
      guide: 'monitoring.md#requests-that-fail',
    },
    {
      name: 'QuorateLoginsRefused',
      severity: 'critical',
      when: `max by (environment) (${of('quorate_auth_methods_refusing')}) > 0`,
      during: '2m',
      summary: `An auth method of ${environment} refuses every login`,
      meaning: 'The quorum is not in danger, but the clients of that method get no token.',
      guide: 'monitoring.md#refused-logins',
    },
    {
      name: 'QuorateLeasesGrowing',
      severity: 'warning',
      // Above the second number the engine itself warns in its log.
      when: `${leases} > 10000 and ${leases} > 1.5 * (${leases} offset 1d) or ${leases} > 256000`,
      during: '1h',
      summary: `${environment} has {{ $value | humanize }} leases, and they grow`,
      meaning:
        'The leader keeps all of them in memory. When many expire at once, it may answer too late and lose leadership.',
      guide: 'monitoring.md#a-growing-number-of-leases',
    },
    {
      name: 'QuorateEngineUnsupported',
      severity: 'warning',
      when: `count by (environment, name, version) (${old.join(' or ')})`,
      during: '1h',
      summary: `${environment} runs {{ $labels.name }} {{ $labels.version }}, which should be replaced`,
      meaning: 'The quorum is not in danger, but all nodes have known vulnerabilities, or get no more security fixes.',
      guide: 'releases.md',
    },
  ];
}
