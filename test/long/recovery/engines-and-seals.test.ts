import { describe } from 'vitest';
import { healing } from '../../e2e/worst-day/heal.js';
import { lostQuorum } from '../../e2e/worst-day/lost-quorum.js';
import { recoveryMode } from '../../e2e/worst-day/recovery-mode.js';
import { totalLoss } from '../../e2e/worst-day/total-loss.js';
import { labOf, sealed } from '../../support/labs/openbao.js';
import { REAL } from '../../support/labs/platform.js';
import { sharedLab } from '../../support/labs/shared-lab.js';

const CASES: ReturnType<typeof sealed> = REAL ? [['vault', 'transit']] : sealed('transit');

describe.each(CASES)('the worst day of %s, seal %s', (engine, seal) => {
  const shared = sharedLab({ label: 'worst', ...labOf(engine), variables: { QUORATE_LAB_SEAL: seal } });

  describe('quorate heal', () => healing(shared));
  describe('recovery mode', () => recoveryMode(shared));
  describe('a lost quorum', () => lostQuorum(shared));
  describe('every machine lost', () => totalLoss(shared));
});
