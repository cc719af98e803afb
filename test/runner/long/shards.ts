// The shards of the long tier: each directory of `test/long`, and the suites that run once more with other settings.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { SOAK } from '../../support/soak.js';
import { ROOT, withHelpers } from '../imports.js';
import { SETTINGS } from './settings.js';

/** A test file, relative to `test/` and without its extension, and its settings. */
type Entry = readonly [path: string, ...settings: (keyof typeof SETTINGS)[]];

/** Suites that run with these settings instead of the default ones. */
const ALTERNATES: readonly Entry[] = [
  ['long/crashes/lost-reply', 'openbao', 'peers'],
  ['long/crashes/smoke', 'openbao', 'peers'],
  ['long/large/upgrade', 'openbao', 'peers'],
  // The upgrade of Vault needs a trial in the sandbox, which a Mac does not have.
  ['long/mac/upgrade', 'openbao'],
  ['long/peer-seal/peer-seal', 'nspawn'],
  ['long/power/power', 'openbao', 'peers', 'nspawn'],
  ['long/random-troubles/troubles', 'openbao'],
  ['long/rehearse/rehearse-behaviour', 'openbao'],
  ['long/settings/audit', 'openbao'],
  ['long/troubles/namespaces', 'openbao', 'peers'],
  ['long/troubles/served', 'openbao'],
];

/** Further suites of each shard. Only Raft, seals and restores are worth a second engine. */
const REPEATS: Readonly<Record<string, readonly Entry[]>> = {
  adoption: [['e2e/adopt']],
  'mistakes-local': [['e2e/mistakes']],
  // Under systemd, recovery and clean-up run other code.
  nspawn: [
    ['long/recovery/engines-and-seals', 'nspawn'],
    ['long/repairs/destroy', 'nspawn'],
  ],
  'openbao-consistency': [
    ['long/consistency/consistency', 'openbao'],
    ['long/consistency/servers', 'openbao'],
  ],
  'openbao-repairs': [
    ['long/repairs/outage', 'openbao', 'transit', 'nspawn'],
    ['long/repairs/scale', 'openbao', 'peers'],
  ],
  'openbao-restores': [
    ['long/failover/people', 'openbao'],
    ['long/killed-commands/silent-restore', 'openbao'],
    ['long/recovery/people', 'openbao'],
    ['long/shares/shamir', 'openbao'],
  ],
  'openbao-rollouts': [
    ['long/rollout-faults/losses', 'openbao', 'peers'],
    ['long/rollouts/rollback', 'openbao', 'peers'],
    ['long/zero-errors/crashes', 'openbao'],
  ],
  'openbao-sick': [
    ['long/sick/balancer', 'openbao'],
    ['long/sick/faults', 'openbao'],
  ],
  packages: [['e2e/hcl'], ['e2e/new-release', 'openbao']],
  parts: [
    ['e2e/parts/agent/azure-seal'],
    ['e2e/parts/agent/cloud'],
    ['e2e/parts/agent/real-options'],
    ['e2e/parts/drivers/sudo'],
    ['e2e/parts/image/machine/bake'],
    ['integration/agent/slow-upload'],
    ['unit/custody/signer'],
    ['unit/operations/store/move-store-crash'],
    ['unit/platforms/aws/image/bake'],
    ['unit/review/fuzz/canaries'],
    ['unit/snapshots/copies/object-copies'],
  ],
  planner: [['unit/property/laws'], ['unit/property/non-voters']],
  'qemu-hosts': [['long/hosts/lifecycle', 'openbao', 'qemu']],
  'qemu-machines': [['long/servers/machines', 'openbao', 'qemu']],
  reviews: [['e2e/parts/review/offline-edits']],
  'set-up-servers': [['e2e/servers', 'openbao']],
  trial: [['e2e/parts/sandbox/trial-unit']],
  vault: [['e2e/day-two', 'nspawn'], ['e2e/secrets'], ['integration/lab', 'nspawn'], ['integration/upgrade', 'nspawn']],
  vault2: [
    ['e2e/day-two', 'vault2'],
    ['integration/lab', 'vault2'],
    ['integration/upgrade', 'vault2'],
    ['long/shares/shamir', 'vault2'],
  ],
};

/** Suites that keep two cores busy. Alongside another suite, their engines would lose elections. */
const EXCLUSIVE =
  / qemu\b|^(integration\/upgrade|e2e\/servers)\b|^long\/(aws-guides\/year|aws\/zero-errors|large\/upgrade|qemu\/reboot|sick\/(faults|balancer)|zero-errors\/(balancer|servers))\b/;
/** Its long form runs all of `npm test`. */
const EXCLUSIVE_IN_LONG_FORM = 'long/packages/readme';

/** Helpers that start servers, virtual machines, a cloud's emulator or busy clients. */
const MORE_THAN_A_LAB = /^test\/support\/(stock\/rig|aws\/|clouds\/|qemu\/|labs\/(voter-watch|numbered-writes))/;
/** Suites with containers, many nodes or busy clients. */
const LARGE_LAB = / nspawn\b|^long\/(consistency|followers|large|machines|random-troubles|troubles)\//;

/** Files that spend most of their time waiting for timeouts or intervals. */
export const LIGHT: readonly string[] = [
  'integration/agent/slow-upload',
  'long/azure/azure',
  'long/killed-commands/silent-restore',
  'long/leadership/blocked-leader',
  'long/lost-servers/takeover',
  'long/lost-servers/way-back',
  'long/monitoring/alerts',
  'long/snapshots/silent-machine',
];

/** One test file with its settings. */
export interface Suite {
  /** Path and settings: the key of its result. */
  readonly id: string;
  readonly shard: string;
  /** Selects it on the command line: `SHARD/FILE`, or `SHARD/DIRECTORY-FILE` for a file from elsewhere. */
  readonly name: string;
  /** Relative to the project. */
  readonly file: string;
  readonly env: Readonly<Record<string, string>>;
  /** Decides what can run beside it. `lab`: it starts at most a small lab of processes. */
  readonly load: 'exclusive' | 'normal' | 'lab' | 'light';
}

function suiteOf(shard: string, entry: Entry): Suite {
  const [path, ...settings] = entry;
  const id = entry.join(' ');
  const env = Object.assign({}, ...settings.map((setting) => SETTINGS[setting]));
  const [directory, file] = path.split('/').slice(-2);
  const name = directory === shard ? `${shard}/${file}` : `${shard}/${directory}-${file}`;
  return { id, shard, name, file: `test/${path}.test.ts`, env, load: loadOf(id, path) };
}

function loadOf(id: string, path: string): Suite['load'] {
  if (EXCLUSIVE.test(id) || (SOAK && id === EXCLUSIVE_IN_LONG_FORM)) return 'exclusive';
  if (LIGHT.includes(path)) return 'light';
  const isLarge = LARGE_LAB.test(id) || withHelpers(`test/${path}.test.ts`).some((file) => MORE_THAN_A_LAB.test(file));
  return isLarge ? 'normal' : 'lab';
}

function suitesInDirectories(): Suite[] {
  const defaults = readdirSync(join(ROOT, 'test/long'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts'))
    .map((file): Entry => [`long/${file.replace('.test.ts', '')}`])
    .filter(([path]) => !ALTERNATES.some(([alternate]) => alternate === path));
  return [...defaults, ...ALTERNATES].map((entry) => suiteOf(entry[0].split('/')[1] ?? '', entry));
}

/** All suites of the tier, by shard. */
export const SUITES: readonly Suite[] = [
  ...suitesInDirectories(),
  ...Object.entries(REPEATS).flatMap(([shard, entries]) => entries.map((entry) => suiteOf(shard, entry))),
].sort((a, b) => a.shard.localeCompare(b.shard, 'en') || a.id.localeCompare(b.id, 'en'));
