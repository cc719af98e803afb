/** Whether this is a run of the long tier, in which suites of the other tiers try all of their cases. */
export const EVERYTHING = process.env['QUORATE_TEST_ALL'] === '1';
