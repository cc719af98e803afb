import { autopilotSettings, secondsOf } from '../schema/index.js';

/** Autopilot settings while no operation runs. A deploy uses its own settings and restores these when it ends. */
export interface AutopilotProps {
  /**
   * A node that has not been in contact with the leader for this long counts as unhealthy. From 1s to 1h.
   * @default '10s'
   */
  readonly lastContactThreshold?: string;
  /**
   * Number of log entries by which a healthy node may be behind the leader, from 100 to 1000000.
   * @default 1000
   */
  readonly maxTrailingLogs?: number;
  /**
   * How long a new node must be healthy before it becomes a voter, from 1s to 1h.
   * @default '10s'
   */
  readonly serverStabilizationTime?: string;
}

/** @throws Error when a setting is out of its range. */
export function autopilotOf({
  lastContactThreshold,
  maxTrailingLogs,
  serverStabilizationTime,
}: AutopilotProps): Record<keyof AutopilotProps, number | null> {
  const settings = {
    lastContactThreshold: lastContactThreshold === undefined ? null : secondsOf(lastContactThreshold),
    maxTrailingLogs: maxTrailingLogs ?? null,
    serverStabilizationTime: serverStabilizationTime === undefined ? null : secondsOf(serverStabilizationTime),
  };
  const { error } = autopilotSettings.safeParse({
    last_contact_threshold: settings.lastContactThreshold,
    max_trailing_logs: settings.maxTrailingLogs,
    server_stabilization_time: settings.serverStabilizationTime,
  });
  if (!error) return settings;
  const where = error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; ');
  throw new Error(`The autopilot settings are out of range: ${where}. Times are given as '10s' or '5m'`);
}
