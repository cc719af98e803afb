/** Suites that a run of all tests repeats on real machines: main job, day two, recovery and blue/green. */
export const ON_MACHINES = [
  'create',
  'repair',
  'scale',
  'outage',
  'destroy',
  'day-two',
  'recovery',
  'rollout',
  'rollback',
  'power',
  'peer-seal',
] as const;
