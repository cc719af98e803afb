// What a team must never lose: retained snapshots, the nodes' renewal roles, and key shares.
import { expect } from 'vitest';
import * as z from 'zod';
import { CERTIFICATE_MOUNT, RENEWAL_MOUNT, snapshotManifest } from '../../../../src/schema/index.js';
import type { Server } from './servers.js';
import type { Team } from './team.js';

const SNAPSHOTS = '/var/lib/quorate-services/*/home/snapshots';
const REPLICATED = { timeout: 120_000, interval: 1_000 };
const DAY_MS = 86_400_000;

const listed = z.object({ id: z.string(), kind: z.string(), taken: z.string(), sha256: z.string() });
type Snapshot = z.infer<typeof listed>;

/** The snapshots that an operator sees, oldest first. @param expected 1 while a server does not answer */
export async function snapshotsOf(team: Team, by = team.lab, expected = 0): Promise<Snapshot[]> {
  const { exitCode, stdout, text } = await by.quorate(['snapshot', 'list', by.environment, '--json']);
  expect(exitCode, text).toBe(expected);
  const all = z.array(listed).parse(JSON.parse(stdout));
  return [...new Map(all.map((one) => [one.id, one])).values()].sort((a, b) => a.taken.localeCompare(b.taken));
}

/** Those of `before` that retention keeps: only a later scheduled snapshot of the same hour replaces a scheduled one. */
export function retained(before: readonly Snapshot[], now: readonly Snapshot[]): Snapshot[] {
  const hourOf = ({ kind, taken, id }: Snapshot) => (kind === 'scheduled' ? taken.slice(0, 13) : id);
  return before.filter((old) => !now.some((one) => hourOf(one) === hourOf(old) && one.taken > old.taken));
}

/** Waits until the disk of every server has an intact archive of each retained snapshot. */
export async function expectReplicated(team: Team): Promise<void> {
  const missing = async () => {
    const all = await snapshotsOf(team);
    expect(all).not.toEqual([]);
    const disks = await team.onAll(`cd ${SNAPSHOTS} && sha256sum *.snap`);
    return disks.map((sums) => retained(all, all).filter(({ id, sha256 }) => !sums.includes(`${sha256}  ${id}.snap`)));
  };
  await expect.poll(missing, REPLICATED).toEqual([[], [], []]);
}

/**
 * Gives one server a copy of a snapshot as if its schedule had taken it a day earlier: a test cannot wait for an hourly
 * schedule, and containers have no clock of their own. Returns the id of the copy.
 */
export async function backdate(team: Team, server: Server, original: string): Promise<string> {
  const manifest = snapshotManifest.parse(JSON.parse(await team.run(server, `cat ${SNAPSHOTS}/${original}.json`)));
  const taken = new Date(Date.parse(manifest.taken) - DAY_MS).toISOString();
  const id = `${taken.replace(/[-:]|\.\d+/g, '')}-${manifest.index}`;
  const text = JSON.stringify({ ...manifest, id, taken, kind: 'scheduled', reason: 'on schedule' });
  const script = `set -e; cd ${SNAPSHOTS}; cp -p ${original}.snap ${id}.snap; cp -p ${original}.json draft
echo '${text}' > draft; mv draft ${id}.json`;
  await team.run(server, script);
  return id;
}

/** Takes a manual snapshot, and adds a scheduled one of the day before, as {@link losingNothing} needs them. */
export async function takeSnapshotsOfTwoDays(team: Team): Promise<void> {
  const { id } = JSON.parse(await team.succeeds(team.lab, 'snapshot take', '--json'));
  await expectReplicated(team);
  const oldest = await backdate(team, team.servers[0], id);
  expect((await snapshotsOf(team))[0]?.id).toBe(oldest);
}

/** Expects that the members, and no other nodes, have the login, the policy and the role to renew their certificates. */
async function expectRenewalRoles(team: Team): Promise<void> {
  const admin = await team.admin();
  const members = (await admin.raft.configuration()).map(({ node_id }) => node_id).sort();
  const nodesIn = (names: readonly string[]) =>
    names.flatMap((name) => /^quorate-node-(.+)/.exec(name)?.[1] ?? []).sort();
  expect(members).toHaveLength(3);
  expect({
    logins: nodesIn(await admin.list(`auth/${CERTIFICATE_MOUNT}/certs`)),
    policies: nodesIn(await admin.policies.list()),
    roles: (await admin.list(`${RENEWAL_MOUNT}/roles`)).toSorted(),
  }).toEqual({ logins: members, policies: members, roles: members });
}

/** The holder's recovery share and seal share. */
async function sharesOf(team: Team): Promise<string[]> {
  const shares = await Promise.all([[], ['--seal']].map((more) => team.succeeds(team.lab, 'keys decrypt', ...more)));
  for (const share of shares) expect(share).toMatch(/^[0-9a-f]{64,}/);
  return shares;
}

/** Expects that retained snapshots, renewal roles and shares are all still there after the work. */
export async function losingNothing<T>(team: Team, work: () => Promise<T>): Promise<T> {
  const inventory = () => Promise.all([snapshotsOf(team), sharesOf(team)]);
  const [before, shares] = await inventory();
  expect(before.map(({ kind }) => kind)).toEqual(expect.arrayContaining(['scheduled', 'manual']));
  const result = await work();
  const [after, sharesAfter] = await inventory();
  expect(after).toEqual(expect.arrayContaining(retained(before, after)));
  expect(sharesAfter).toEqual(shares);
  await expectRenewalRoles(team);
  await expectReplicated(team);
  return result;
}
