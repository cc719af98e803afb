import type { SetUp } from './platform.js';

/** For a platform that offers no part of the set-up. A deploy could not tell its resources from those that a loss has left. */
export const NO_SET_UP: SetUp = {
  serviceMachine: null,
  backupPlace: null,
  remains: null,
  canRebuild: false,
  openAccounts: async () => [],
};
