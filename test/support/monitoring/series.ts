/** Values of one series in promtool's notation, a value a minute. */
type Values = string;
/** Values by metric; the name may have further labels. */
export type Metrics = Readonly<Record<string, Values>>;

/** Longest time that the tests look at, in minutes. */
const LONG = 26 * 60;
const GIB = 1024 ** 3;

/** The same value all the time. */
export const always = (value: number): Values => `${value}+0x${LONG}`;

/** What the agent of a healthy follower reports. */
export const FOLLOWER: Metrics = {
  up: always(1),
  quorate_engine_up: always(1),
  quorate_engine_sealed: always(0),
  quorate_engine_active: always(0),
  'quorate_engine_info,name="openbao",version="99.1.0"': always(1),
  quorate_admitted: always(1),
  quorate_ready: always(1),
  quorate_nodes_wanted: always(3),
  quorate_certificate_not_after_seconds: always(80 * 86_400),
  quorate_names_certificate_left: always(0.6),
  quorate_disk_free_bytes: always(40 * GIB),
  quorate_disk_size_bytes: always(50 * GIB),
  quorate_snapshot_period_seconds: always(3_600),
  quorate_snapshot_newest_seconds: always(0),
  quorate_snapshot_failed_seconds: always(0),
  quorate_snapshots_uncopied: always(0),
  quorate_audit_unshipped_bytes: always(2_000),
  quorate_audit_failed_seconds: always(0),
  quorate_audit_refusing: always(0),
};

/** The same of a healthy leader, which takes a snapshot every minute. */
export const LEADER: Metrics = {
  ...FOLLOWER,
  quorate_engine_active: always(1),
  quorate_leases: always(50_000),
  quorate_requests_failed: always(3),
  quorate_snapshot_newest_seconds: `1+60x${LONG}`,
};

/** The series of these nodes of the environment `test` as input of promtool. */
export function inputOf(nodes: Readonly<Record<string, Metrics>>) {
  return Object.entries(nodes).flatMap(([node, metrics]) =>
    Object.entries(metrics).map(([metric, values]) => {
      const [name, ...labels] = metric.split(',');
      const all = ['job="quorate-test"', 'environment="test"', `node="${node}"`, ...labels];
      return { series: `${name}{${all.join(',')}}`, values };
    }),
  );
}
