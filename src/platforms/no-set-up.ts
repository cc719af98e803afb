import type { SetUp } from './platform.js';

/** For a platform that offers no part of the set-up. */
export const NO_SET_UP: SetUp = {
  serviceMachine: null,
  backupPlace: null,
  remains: null,
  openAccounts: async () => [],
};
