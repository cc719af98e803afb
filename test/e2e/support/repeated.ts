import { EVERYTHING } from './everything.js';

/** Bootstrap, repair, day two with restores, and Shamir with share holders: `npm test` runs them on every computer. */
const ESSENTIAL = ['create', 'repair', 'day-two', 'shamir'] as const;

/** Suites that a run of all tests repeats. Those that name both engines themselves are not among them. */
const FURTHER = [
  'audit',
  'compact',
  'destroy',
  'drill',
  'heal',
  'outage',
  'power',
  'rivals',
  'rollback',
  'scale',
  'secrets',
  'silent-restore',
  'crash/every-moment',
  'crash/lost-reply',
  'crash/smoke',
  'people/failover',
  'people/recovery',
  'rollout/large',
  'rollout/losses',
  'troubles/each',
  'troubles/hour',
] as const;

/** Suites that a run of all tests repeats on Vault 2. */
export const ON_VAULT_2: readonly string[] = ESSENTIAL;

/** Suites that are run on OpenBao. */
export const ON_OPENBAO: readonly string[] = EVERYTHING ? [...ESSENTIAL, ...FURTHER] : ESSENTIAL;
