import type { Fault } from './sim/faults.js';
import type { Scenario } from './sim/scenario.js';

/** Three nodes of Vault that are bootstrapped and not changed, while nothing goes wrong. */
export const CALM: Scenario = {
  engine: 'vault',
  seal: 'transit',
  seed: 0,
  size: 3,
  changes: [],
  faults: [],
  defect: 'none',
  defective: 0,
};

/** Faults, each with the time at which it strikes and the node that it strikes. */
export function storm(...faults: readonly (readonly [Fault['kind'], number, number])[]): readonly Fault[] {
  return faults.map(([kind, at, whom]) => ({ kind, at, whom }));
}

/** Lives in which a change of the seal once went wrong, each with what has to hold in it now. */
export const SEAL_LIVES: readonly (readonly [string, Scenario])[] = [
  [
    'a node that was stopped during the migration follows, even without a leader',
    {
      ...CALM,
      changes: ['seal'],
      faults: storm(['machine-gone', 24, 0], ['engine-stopped', 53, 4]),
      defective: 1,
    },
  ],
  [
    'a first deploy that lost a machine goes on with two voters, which have no clients',
    {
      ...CALM,
      seed: 584908216,
      changes: ['seal'],
      faults: storm(['lag', 160, 3], ['machine-gone', 4, 8], ['machine-stopped', 74, 11]),
      defect: 'wrong-seal',
      defective: 2,
      hook: 'yes',
    },
  ],
  [
    'the seal does not change while the members run two versions',
    {
      ...CALM,
      seed: 23,
      size: 5,
      changes: ['upgrade', 'seal', 'scale'],
      faults: storm(
        ['machine-stopped', 92, 5],
        ['machine-back', 114, 12],
        ['state-lost', 5, 8],
        ['machine-gone', 7, 2],
        ['machine-back', 68, 7],
        ['cut', 28, 10],
      ),
      defective: 3,
      hook: 'yes',
    },
  ],
  [
    'a finished migration is recorded before it is reversed',
    {
      ...CALM,
      seal: 'shamir',
      seed: 822819013,
      changes: ['seal', 'seal'],
      faults: storm(['cut', 98, 4], ['operator-killed', 87, 6]),
      defect: 'wrong-version',
      defective: 1,
      reaction: 'roll-back',
    },
  ],
  [
    'a new leader that still has the former seal does not decide what the seal of the storage is',
    {
      ...CALM,
      seed: 1991548260,
      changes: ['seal', 'seal'],
      faults: storm(['reply-lost', 18, 4], ['slow-load', 45, 4], ['machine-stopped', 63, 10], ['machine-gone', 3, 8]),
      defect: 'wrong-seal',
      defective: 1,
      hook: 'yes',
    },
  ],
  [
    'a node that was started with another seal goes back to the former one',
    {
      ...CALM,
      engine: 'openbao',
      seal: 'shamir',
      seed: 6,
      changes: ['seal'],
      faults: storm(
        ['engine-stopped', 144, 1],
        ['machine-stopped', 39, 2],
        ['machine-stopped', 105, 9],
        ['slow-load', 57, 3],
      ),
      defect: 'no-unseal',
      defective: 2,
      reaction: 'roll-back',
      hook: 'no',
    },
  ],
  [
    'a node that reports a seal that nobody asked for is restarted only once',
    {
      ...CALM,
      engine: 'openbao',
      seed: 20,
      size: 5,
      changes: ['upgrade', 'return'],
      faults: storm(['machine-gone', 4, 9], ['lag', 7, 9], ['machine-stopped', 91, 0]),
      defect: 'wrong-seal',
      defective: 2,
      reaction: 'roll-back',
      hook: 'no',
    },
  ],
  [
    'a replacement that was configured before the migration is restarted with the new seal',
    {
      ...CALM,
      seed: 1,
      changes: ['upgrade', 'seal'],
      faults: storm(['state-lost', 158, 9], ['machine-gone', 31, 5], ['election', 109, 7], ['machine-stopped', 79, 9]),
      defect: 'own-cluster',
      defective: 1,
    },
  ],

  [
    'two voters, of which neither may restart, need a deploy with the former seal first',
    {
      ...CALM,
      seed: 2073155600,
      size: 1,
      changes: ['scale', 'seal'],
      faults: storm(
        ['machine-stopped', 23, 4],
        ['self-removed', 115, 10],
        ['slow-load', 96, 1],
        ['machine-back', 86, 8],
      ),
      defect: 'wrong-seal',
      defective: 2,
      hook: 'yes',
    },
  ],
  [
    'lost members are removed before a leader with the former seal steps down',
    {
      ...CALM,
      engine: 'openbao',
      seed: 9,
      changes: ['scale', 'seal', 'new-image'],
      faults: storm(
        ['machine-stopped', 101, 12],
        ['leader-hangs', 47, 4],
        ['election', 68, 7],
        ['self-removed', 29, 6],
        ['machine-gone', 43, 0],
      ),
      defect: 'own-cluster',
      defective: 2,
      hook: 'yes',
    },
  ],
  [
    'a leader that hung while another node migrated the storage is restarted',
    {
      ...CALM,
      seed: 328789675,
      size: 5,
      changes: ['seal', 'nothing'],
      faults: storm(['self-removed', 138, 9], ['leader-hangs', 38, 0], ['slow-load', 56, 3], ['election', 38, 10]),
      defect: 'no-unseal',
      defective: 2,
      hook: 'yes',
    },
  ],
  [
    'removed nodes are left alone while the leader hangs',
    {
      ...CALM,
      seal: 'shamir',
      seed: 2147483637,
      size: 5,
      changes: ['scale', 'upgrade', 'seal'],
      faults: storm(['leader-hangs', 66, 12]),
      defect: 'no-unseal',
      defective: 2,
      hook: 'yes',
    },
  ],
];
