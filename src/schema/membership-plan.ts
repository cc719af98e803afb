import * as z from 'zod';

/** One step of a membership plan, with what the cluster looks like once it is done. */
export const membershipStep = z.object({
  step: z.string(),
  reason: z.string(),
  voters: z.number().int(),
  quorum: z.number().int(),
  tolerance: z.number().int(),
  /** Live voters that are missing for a quorum; only set without one. */
  shortfall: z.number().int().nullish(),
});
export type MembershipStep = z.infer<typeof membershipStep>;

/** Planning, and the files of earlier releases, express a shortfall as a negative tolerance. */
interface Tolerance {
  readonly tolerance: number | null;
  readonly shortfall?: number | null | undefined;
}

/** Live voters less the quorum: negative without a quorum, and 0 if unknown. For calculations, never for output. */
export function spareVoters({ tolerance, shortfall }: Tolerance): number {
  return (tolerance ?? 0) - (shortfall ?? 0);
}

/** The figures as they are published: without a quorum, the tolerance is 0 and `shortfall` is set. */
export function withShortfall<T extends Tolerance>(figures: T): T {
  const spare = spareVoters(figures);
  return spare < 0 ? { ...figures, tolerance: 0, shortfall: -spare } : figures;
}

/** A tolerance for people. */
export function describeTolerance(figures: Tolerance): string {
  return spareVoters(figures) < 0 ? '0 (no quorum)' : String(figures.tolerance ?? '?');
}
