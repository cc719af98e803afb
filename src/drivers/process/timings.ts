/** Time limits of the process driver, in milliseconds. */
export interface DriverTimings {
  /** Until a started agent answers. @default 10000 */
  readonly startMs: number;
  /** Until an agent that does not answer counts as unknown. @default 1000 */
  readonly answerMs: number;
  /**
   * Between SIGTERM and SIGKILL of an agent. It needs up to 15 s to stop its engine, because a leader hands over first.
   *
   * @default 20000
   */
  readonly agentGraceMs: number;
  /**
   * The same when the machine is destroyed. An engine that was removed from its cluster would take 5 s to shut down,
   * and its data is deleted anyway.
   *
   * @default 500
   */
  readonly wipeGraceMs: number;
  /** Between SIGTERM and SIGKILL of an engine whose agent is gone. @default 5000 */
  readonly engineGraceMs: number;
  /** Until a provider whose Terraform was killed has noticed that and ended. @default 3000 */
  readonly creatorMs: number;
}

export const DEFAULT_TIMINGS: DriverTimings = {
  startMs: 10_000,
  answerMs: 1_000,
  agentGraceMs: 20_000,
  wipeGraceMs: 500,
  engineGraceMs: 5_000,
  creatorMs: 3_000,
};
