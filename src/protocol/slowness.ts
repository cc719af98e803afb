/**
 * How many times as long Quorate waits for the nodes of a cluster with this performance multiplier. At most three: an
 * agent waits a second times this for its engine, and has to answer callers that wait five seconds.
 */
export function slownessOf({ performance_multiplier }: { readonly performance_multiplier: number }): number {
  return Math.min(performance_multiplier, 3);
}
