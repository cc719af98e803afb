/**
 * How many times as long Quorate waits for the nodes of a cluster with this performance multiplier. At most three: callers
 * wait five seconds for an agent, which waits a second times this for its engine.
 */
export function slownessOf({ performance_multiplier }: { readonly performance_multiplier: number }): number {
  return Math.min(performance_multiplier, 3);
}
