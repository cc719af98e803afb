/** Time limits of the process driver, in milliseconds. */
export const DEFAULT_TIMINGS = {
  /** Until a started agent answers. */
  startMs: 10_000,
  /** Until an agent that does not answer counts as unknown. */
  answerMs: 1_000,
  /** Between SIGTERM and SIGKILL of an agent. It needs up to 15 s to stop its engine: a leader hands over first. */
  agentGraceMs: 20_000,
  /**
   * The same when the machine is destroyed. An engine that was removed from its cluster would take 5 s to shut down,
   * and its data is deleted anyway.
   */
  wipeGraceMs: 500,
  /** Between SIGTERM and SIGKILL of an engine whose agent is gone. */
  engineGraceMs: 5_000,
  /** Until a provider whose Terraform was killed has noticed that and ended. */
  creatorMs: 3_000,
};
export type DriverTimings = Readonly<typeof DEFAULT_TIMINGS>;
