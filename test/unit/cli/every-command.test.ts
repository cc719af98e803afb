import type { Command } from 'commander';
import { describe, expect, onTestFinished, test } from 'vitest';
import { programFor, wholeProgram } from '../../../src/cli/program.js';
import type { Environment } from '../../../src/environment/index.js';
import { decodeJson, OperationLock } from '../../../src/state/index.js';
import { journalEntry } from '../../../src/state/journal.js';
import { call } from '../../support/cli/called.js';
import { deployedProject } from '../../support/cli/project.js';

const NODE = 'a-00000001';

/** Commands that change a running cluster, with the arguments that they need. */
const CHANGING: Readonly<Record<string, readonly string[]>> = {
  adopt: ['test', '--snapshot', 'old.snap'],
  reboot: ['test'],
  'node step-down': ['test'],
  'node remove': ['test', NODE],
  'node join': ['test', NODE],
  'node rejoin': ['test', NODE],
  'snapshot take': ['test'],
  'snapshot escrow': ['test'],
  'snapshot prune': ['test'],
  'secret diff': ['test', 'secret/a'],
  'secret restore': ['test', 'secret/a'],
  'secret revoke-again': ['test', '--snapshot', 'latest'],
  'secret rescue': ['test', 'secret/a'],
  restore: ['test', '--snapshot', 'latest'],
  failover: ['test', '--to', 'test', '--yes'],
  'recover start': ['test', NODE, '--yes'],
  'recover token': ['test'],
  'recover delete': ['test', 'sys/policy/none', '--yes'],
  'recover finish': ['test'],
  'recover quorum': ['test', '--yes', '--accept-loss'],
  'drill failover': ['test'],
  'drill partition': ['test', '--zone', 'zone-1'],
  'drill reboot': ['test'],
  'drill heal': ['test'],
  'drill restore': ['test'],
  'keys rotate': ['test'],
  'keys rekey': ['test'],
  'keys verify': ['test'],
  'keys ssh': ['test'],
  'keys root': ['test'],
  configure: ['test'],
  'certs renew': ['test'],
  'certs rollover': ['test'],
};

/** Commands that only read, or that write what they read to this computer. */
const READING = [
  'status',
  'plan',
  'node peers',
  'logs',
  'support',
  'snapshot list',
  'snapshot inspect',
  'snapshot verify',
  'snapshot pull',
  'snapshot copies',
  'snapshot fetch',
  'recover list',
  'recover read',
  'keys status',
  'keys export',
  'certs status',
  'monitor',
  'evidence',
];

/** Commands that fit neither list, with the reason. */
const APART: Readonly<Record<string, string>> = {
  watch: 'follows the journal, and what it prints are its lines',
  'lab exercise': 'is made of the other commands, each with a lock and a journal of its own',
  'keys offboard': 'is made of other rotations, each with a lock and a journal of its own',
  completion: 'prints what a shell evaluates',
  login: 'prints a token and nothing else',
  'keys decrypt': 'prints only a share, for a pipe',
  env: 'prints what a shell evaluates',
  exec: 'runs a command of the user, which prints what it likes',
  rehearse: 'is about a cluster that no environment has',
  connect: 'leads clients to the cluster until it is ended',
  heal: 'is a deploy, whose provider takes the lock',
  compact: 'is a deploy after the other, whose provider takes the lock',
  unseal: 'is for people whose deploy holds the lock and waits for their shares',
  pause: 'is for whoever does not hold the lock',
  resume: 'is for whoever does not hold the lock',
  rollback: 'shows the plan of a rollout and asks before it takes the lock',
  'keys credentials': 'writes into the store alone, also before the first deploy: test/unit/cli/credentials.test.ts',
  'engine list': 'is about this computer',
  'engine news': 'is about this computer',
  'engine add': 'is about this computer',
  'engine fetch': 'is about this computer',
  'engine verify': 'is about this computer',
  'engine export': 'is about this computer',
  'engine import': 'is about this computer',
  'image build': 'is about images, which no cluster runs yet',
  'image disk': 'is about images',
  'image list': 'is about images',
  'image inspect': 'is about images',
  'image verify': 'is about images',
  'image sign': 'is about images',
  'image prune': 'is about images',
  'evidence verify': 'is about files on this computer',
  permissions: 'prints JSON and nothing else, about a stack that need not be deployed',
  doctor: 'is about this computer',
  diff: 'reviews what Terraform plans',
  upgrade: 'changes files of the project, and reviews what Terraform plans',
  rename: 'changes cdktf.json alone: test/unit/cli/rename.test.ts',
  review: 'reviews what Terraform plans',
  deploy: 'is Terraform, whose provider takes the lock',
  destroy: 'is Terraform, whose provider takes the lock',
  init: 'makes a project, in which no cluster is yet',
  'provider install': 'is about this computer',
  'provider export': 'writes files on this computer',
  'store move': 'moves lock and journal with the store: test/long/aws-clients/move-store.test.ts',
  'store log': 'prints the journal: test/unit/cli/store.test.ts',
  'store exec': 'runs a command of the user, which prints what it likes',
  down: 'takes the store away, and with it the journal',
};

/** Everything that the store holds. */
async function contentOf({ store }: Environment): Promise<Readonly<Record<string, string>>> {
  // The process that holds the lock renews it.
  const keys = (await store.list('')).filter((key) => key !== 'lock');
  const values = await Promise.all(keys.map(async (key) => [key, (await store.get(key))?.etag ?? ''] as const));
  return Object.fromEntries(values);
}

function leavesOf(command: Command, path = command.name()): readonly (readonly [string, Command])[] {
  const below = command.commands.flatMap((one) => leavesOf(one, `${path} ${one.name()}`));
  // `evidence` does something itself, and has a command below it.
  return below.length === 0 || command.registeredArguments.length > 0 ? [[path, command], ...below] : below;
}

const leaves = new Map((await wholeProgram()).commands.flatMap((command) => leavesOf(command)));
const longOptions = (name: string) => leaves.get(name)?.options.map(({ long }) => long) ?? [];

/** Calls a command as the program does. */
async function run(dir: string, name: string, more: readonly string[] = []) {
  const words = [...name.split(' '), ...(CHANGING[name] ?? []), ...more];
  return await call((io) => programFor(words, io), dir, words);
}

/** An environment whose machines are gone, while another operation holds its lock. */
async function lockedProject(): Promise<{ readonly dir: string; readonly environment: Environment }> {
  const project = await deployedProject();
  const signal = new AbortController().signal;
  const lock = await OperationLock.acquire(project.environment.store, { operation: 'deploy-0001', signal });
  onTestFinished(() => lock.release());
  return project;
}

async function journalOf({ store }: Environment) {
  const keys = await store.list('journal/');
  return await Promise.all(
    keys.map(async (key) => decodeJson(journalEntry, (await store.get(key))?.body ?? Buffer.from(''), key)),
  );
}

test('every command is in one of the three lists', () => {
  const sorted = [...Object.keys(CHANGING), ...READING, ...Object.keys(APART)].toSorted();
  expect([...leaves.keys()].toSorted()).toEqual(sorted);
});

describe.each(Object.keys(CHANGING))('quorate %s', (name) => {
  test('has a dry run, and JSON for programs', () => {
    expect(longOptions(name)).toEqual(expect.arrayContaining(['--plan', '--json']));
  });

  test('refuses while another operation holds the lock, and leaves its journal alone', async () => {
    const { dir, environment } = await lockedProject();
    const { exitCode, stdout, stderr } = await run(dir, name);
    expect({ exitCode, stdout }, stderr).toEqual({ exitCode: 1, stdout: '' });
    expect(stderr).toContain('QRT-LOCKED');
    expect(stderr).toContain('deploy-0001');
    expect(await journalOf(environment)).toEqual([]);
  });

  test('shows its steps without the lock, and changes nothing', async () => {
    const { dir, environment } = await lockedProject();
    const before = await contentOf(environment);
    const { stderr } = await run(dir, name, ['--plan']);
    expect(stderr).not.toContain('QRT-LOCKED');
    expect(await contentOf(environment)).toEqual(before);
  });

  test('records in the journal who began it, when, and how it ended, and can be run again', async () => {
    const { dir, environment } = await deployedProject();
    const first = await run(dir, name);
    const reported = (await journalOf(environment)).filter(({ step }) => step === 'operation');
    expect(
      reported.map(({ state }) => state),
      first.stderr,
    ).toEqual(['started', first.exitCode === 0 ? 'done' : 'failed']);
    for (const { kind, who, when } of reported) {
      expect({ kind, who }).toEqual({ kind: expect.stringMatching(/^[a-z-]+$/), who: expect.stringContaining('@') });
      expect(Date.parse(when)).toBeGreaterThan(0);
    }
    if (first.exitCode !== 0) expect(reported[1]?.result).toMatch(/\S/);
    const again = await run(dir, name);
    expect({ exitCode: again.exitCode, locked: again.stderr.includes('QRT-LOCKED') }).toEqual({
      exitCode: first.exitCode,
      locked: false,
    });
  });
});

test.each(READING)('quorate %s has JSON for programs', (name) => {
  expect(longOptions(name)).toContain('--json');
});
