/** A panel of the dashboard, without its place. */
export interface Panel {
  readonly title: string;
  readonly description: string;
  /** PromQL by the legend of its series. */
  readonly series: Readonly<Record<string, string>>;
  /**
   * Unit as Grafana names it.
   * @default a plain number
   */
  readonly unit?: string;
  /**
   * What the values 0 and 1 mean, for series that have no others: they are drawn as a band.
   * @default numbers, drawn as lines
   */
  readonly states?: readonly [State, State];
  /**
   * Whether to show the legend in place of the value.
   * @default false
   */
  readonly byName?: boolean;
  /**
   * Whether the axis begins at 0.
   * @default true
   */
  readonly fromZero?: boolean;
}

interface State {
  readonly text: string;
  readonly color: 'green' | 'red' | 'transparent';
}

const E = '{environment="$environment"}';
const NODE = '{{node}}';
const SERVING = {
  serve: `environment:quorate_ready:sum${E}`,
  'in the stack': `environment:quorate_nodes_wanted:max${E}`,
};
const APPLIED = `(quorate_raft_applied_index${E} > 0)`;
const CERTIFICATE_LEFT = `(quorate_certificate_not_after_seconds${E} > 0) - time()`;
const REQUEST_RATE = `sum(rate(quorate_requests_total${E}[5m]))`;
const SNAPSHOT_AGE = `environment:quorate_snapshot_age_seconds:min${E}`;

/** The current state, in a row of small panels. */
export const PRESENT: readonly Panel[] = [
  { title: 'Nodes', description: 'Nodes that serve, and nodes that the stack has', series: SERVING },
  {
    title: 'Leader',
    description: 'The active node',
    series: { [NODE]: `quorate_engine_active${E} == 1` },
    byName: true,
  },
  {
    title: 'Engine',
    description: 'Releases that run; two during an upgrade',
    series: { '{{name}} {{version}}': `count by (name, version) (quorate_engine_info${E})` },
    byName: true,
  },
  { title: 'Newest snapshot', description: 'Its age', series: { age: SNAPSHOT_AGE }, unit: 's' },
  {
    title: 'Certificates',
    description: 'Time until the first one expires; nodes renew them in time',
    series: { left: `min(${CERTIFICATE_LEFT})` },
    unit: 's',
  },
  {
    title: 'Leases',
    description: 'Tokens and dynamic secrets that will expire',
    series: { leases: `environment:quorate_leases:max${E}` },
    unit: 'short',
  },
];

/** What happened, in two columns. */
export const HISTORY: readonly Panel[] = [
  {
    title: 'Nodes that serve',
    description: 'Below the quorum nothing can be read or written. During a rollout old and new nodes serve.',
    series: { ...SERVING, quorum: `floor(environment:quorate_nodes_wanted:max${E} / 2) + 1` },
  },
  {
    title: 'Leader',
    description: 'Active node',
    series: { [NODE]: `quorate_engine_active${E}` },
    states: [
      { text: ' ', color: 'transparent' },
      { text: 'leads', color: 'green' },
    ],
  },
  {
    title: 'Leader changes in an hour',
    description: 'An upgrade makes one',
    series: { changes: `environment:quorate_leader_changes:1h${E}` },
  },
  {
    title: 'Request rate',
    description: 'Requests and logins a second that the leader handles',
    series: { requests: REQUEST_RATE },
    unit: 'reqps',
  },
  {
    title: 'Request latency',
    description: 'Mean time that the leader takes for one',
    series: { mean: `sum(rate(quorate_request_seconds_total${E}[5m])) / ${REQUEST_RATE}` },
    unit: 's',
  },
  {
    title: 'Logins',
    description: 'Accepted and refused logins a minute, by the type of their auth method',
    series: { '{{type}} {{result}}': `60 * sum by (type, result) (rate(quorate_logins_total${E}[5m]))` },
  },
  {
    title: 'Failed requests',
    description: 'Requests a minute that the engine failed to answer; OpenBao counts those that it could not audit',
    series: { failed: `60 * sum(rate(quorate_requests_failed${E}[15m]))` },
  },
  {
    title: 'Sealed',
    description: 'A sealed node counts as lost. New nodes are sealed until they have joined.',
    series: { [NODE]: `quorate_engine_sealed${E}` },
    states: [
      { text: 'open', color: 'green' },
      { text: 'sealed', color: 'red' },
    ],
  },
  {
    title: 'Applied index',
    description: 'Last entry of the Raft log that each node has applied',
    series: { [NODE]: APPLIED },
    fromZero: false,
  },
  {
    title: 'Lag',
    description: 'Entries that each node is behind the first. The nodes are not asked at the same moment.',
    series: { [NODE]: `max by (environment) ${APPLIED} - on (environment) group_right () ${APPLIED}` },
  },
  {
    title: 'Age of the newest snapshot',
    description: 'An alert follows when two periods have passed without one',
    series: { age: SNAPSHOT_AGE, 'two periods': `2 * max(quorate_snapshot_period_seconds${E} > 0)` },
    unit: 's',
  },
  { title: 'Certificates', description: 'Time until they expire', series: { [NODE]: CERTIFICATE_LEFT }, unit: 's' },
  {
    title: 'Free disk',
    description: "Of the disk with the engine's data",
    series: { [NODE]: `quorate_disk_free_bytes${E} / quorate_disk_size_bytes${E}` },
    unit: 'percentunit',
  },
  {
    title: 'Available memory',
    description: 'Of each machine, with caches counted as available',
    series: { [NODE]: `quorate_memory_available_bytes${E} / quorate_memory_bytes${E}` },
    unit: 'percentunit',
  },
  {
    title: 'Leases',
    description: 'If they only ever grow, an application asks for new ones and keeps none',
    series: { leases: `environment:quorate_leases:max${E}` },
    unit: 'short',
  },
  {
    title: 'Failing background work',
    description: 'Leases, static roles, CRLs and periodic tasks; `quorate status` shows the mount and the error',
    series: { '{{kind}}': `max by (kind) (quorate_background_failures${E})` },
    unit: 'short',
  },
  {
    title: 'Audit log that is not shipped yet',
    description: 'Nothing where the stack ships no audit log',
    series: { [NODE]: `quorate_audit_unshipped_bytes${E}` },
    unit: 'bytes',
  },
];
