/** Number of runs of a property test. `QUORATE_FUZZ=20` makes it twenty times as large. */
export function runs(usual: number): { readonly numRuns: number } {
  return { numRuns: usual * Number(process.env['QUORATE_FUZZ'] || 1) };
}
