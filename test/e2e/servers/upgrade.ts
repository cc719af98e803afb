import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { rolloutReportSchema } from '../../../src/rollout-report/index.js';
import { foundInAudit } from '../../support/labs/audit.js';
import { MOUNT } from '../../support/labs/lab-access.js';
import { InitStack } from '../../support/mistakes/init-stack.js';
import { losingNothing, snapshotsOf } from '../../support/platforms/hosts/inventory.js';
import { nodeOn } from '../../support/platforms/hosts/jump-host.js';
import { footprintOf } from '../../support/platforms/hosts/servers.js';
import { COPIES, SHARED } from '../../support/platforms/hosts/set-up.js';
import { describeOutcome, type Outcome, withStrictClients } from '../../support/platforms/hosts/strict-clients.js';
import type { Team } from '../../support/platforms/hosts/team.js';
import { deployResult, journalOf, NEW, OLD, type Scenario, STEP } from './scenario.js';

const PROCESSES = "systemctl show -P MainPID 'quorate-*-agent.service' 'quorate-*-engine.service' | grep . | sort";
/** The files of all nodes, without those that a running node writes by itself. */
const FILES = `cd /var/lib/quorate-services
find . -type d \\( -name data -o -name logs -o -name snapshots \\) -prune -o -type f ! -name '*disk-check*' -printf '%p %s %T@\\n' | sort`;
/** Store and state, without the two documents that the running service writes by itself. */
const RECORDS = `cd ${SHARED}
find state/terraform.tfstate store/cluster store/custody store/machines -type f ! -name '*last-check*' ! -name '*routine*' -exec sha256sum {} + | sort -k 2`;

/**
 * Six engines share this host's cores with Terraform and the clients, and starved engines begin elections in which
 * requests fail. So they get the cores first. A higher priority would starve the agent and the packet filter's commands
 * on the leader's server. Linux ranks sessions, and then the threads within each. systemd reads `$$` as `$`.
 */
const ENGINES_FIRST = `while :; do
  for pid in $$(grep -lxs bao /proc/[0-9]*/comm | cut -d / -f 3); do
    echo -5 > /proc/$$pid/autogroup
    renice -n -5 -p $$(ls /proc/$$pid/task) > /dev/null
  done
  sleep 2
done`;

/** Between two requests of a client. */
const PAUSE_MS = 200;

/** A request for it is audited, and changes nothing. */
const AUDITED = `${MOUNT}/data/before-the-upgrade`;

/** The Raft term, which every election raises. */
async function termOf(team: Team): Promise<number> {
  const state = await (await team.admin()).read('sys/storage/raft/autopilot/state');
  const servers = Object.values(state?.['servers'] as Record<string, { last_term: number }>);
  return Math.max(...servers.map(({ last_term }) => last_term));
}

/** All that an upgrade changes, and a refused deploy must not. */
async function observe(team: Team) {
  const { engine, healthy, problems, nodes } = await team.lab.status();
  return {
    status: { engine, healthy, problems },
    nodes: nodes.map(({ id, address, version, image, voter }) => ({ id, address, version, image, voter })),
    processes: await team.onAll(PROCESSES),
    files: await team.onAll(FILES),
    footprints: await Promise.all(team.servers.map((server) => footprintOf(team.rig, server))),
    records: await team.run(team.jump, RECORDS),
  };
}

/** For each server, the user ids of its agent and its engine. */
async function usersOf(team: Team): Promise<string[][]> {
  const ids = await team.onAll(`for pid in $(${PROCESSES}); do awk '/^Uid/ { print $2 }' /proc/$pid/status; done`);
  for (const two of ids) expect(two).toMatch(/^\d+\n\d+$/);
  return ids.map((two) => two.split('\n'));
}

/** An upgrade by the colleague, and its revert by the first operator. */
export function upgrade(scenario: Scenario): void {
  let old: Awaited<ReturnType<typeof observe>>;
  let oldUsers: string[][];
  let clients: Outcome & { readonly result: string };
  let elections: number;

  test("the colleague's approved upgrade locks the first operator out, and loses no write and no snapshot", async () => {
    const { team, timeout } = scenario;
    const [one] = team.servers;
    [old, oldUsers] = [await observe(team), await usersOf(team)];
    await new InitStack(team).backUpBoth();
    await team.succeeds(team.colleague, 'upgrade', '--to', NEW, '--no-review');
    team.commit('Upgrade prod', team.colleague);
    expect(team.version).toBe(NEW);
    const { stdout: review } = await team.colleague.quorate(['diff', 'prod']);
    expect(review).toMatch(
      /^prod: openbao \S+ → \S+, blue\/green$.*writes pause for 1 to 2 s, or longer under load$/ms,
    );
    expect.soft(/^Review of .*?^fingerprint /ms.exec(review)?.[0].split('\n').length, review).toBeLessThanOrEqual(30);

    const collide = async () => {
      await expect
        .poll(async () => (await journalOf(team)).at(-1), { timeout: timeout / 2, interval: 3_000 })
        .toMatchObject({ kind: 'deploy', result: 'running' });
      const refused = [await team.quorate('node step-down'), await team.quorate('deploy', '--auto-approve')];
      for (const { exitCode, text } of refused) {
        expect(text).toMatch(/QRT-LOCKED: ssh:\/\/jump\S+ is locked by operator@/);
        expect(exitCode).toBe(1);
      }
    };
    const deploy = async () => {
      const deployed = team.deploy(team.colleague, ['--approved', scenario.approvedUpgrade]);
      await Promise.all([deployed, collide()]).finally(() => deployed);
      return await deployed;
    };
    await (await team.admin()).read(AUDITED);
    const [target, term] = [await team.target(), await termOf(team)];
    await team.onAll(
      `systemd-run --quiet --collect --unit engines-first -p RuntimeMaxSec=900 sh -c '${ENGINES_FIRST}'`,
    );
    clients = await losingNothing(team, () => withStrictClients(target, () => team.counting(one, deploy), PAUSE_MS));
    await team.onAll('systemctl stop engines-first');
    elections = (await termOf(team)) - term;
    const text = clients.result;
    expect(text).toMatch(STEP);
    // An unplanned election can take the place of the step-down.
    expect(new Set(text.match(/^ +step down \S+/gm)).size, text).toBeLessThanOrEqual(1);
    expect(text).not.toMatch(/^ +(restart|rotate the key)\b/m);
    expect(text).not.toContain('corrected');
    // Only what has changed is sent.
    expect(text).toContain('engine/bao');
    expect(text).not.toContain('bin/node');
    const [, page = '', dir = ''] = /report: (\S+) in (\S+)/.exec(text) ?? [];
    expect(readFileSync(resolve(team.colleague.dir, dir, page), 'utf8')).toContain('<html');
    expect(nodeOn(await team.lab.status(), one).address).toBe(`${one.address}:8220`);
  });

  test('it failed no request of clients that never retry, as its report says', () => {
    process.stdout.write(`upgrade: ${describeOutcome(clients)}, ${elections} Raft terms\n`);
    expect(clients.requests).toBeGreaterThan(200);
    expect(clients.result).toMatch(/: \d+ of \d+ requests failed, slowest [\d.]+ s, 3 machines replaced/);
    expect(clients.failures, `${elections} Raft terms\n${clients.result}`).toEqual([]);
    expect(clients.result).toMatch(/: 0 of \d+ requests failed/);
  });

  test('it changed the leader once, and restarted no engine that served', async () => {
    const { team } = scenario;
    const stored = await team.run(team.jump, `cat "$(ls -t ${SHARED}/store/reports/*.json | head -n 1)"`);
    const { leaders, before, after, no_tolerance_ms } = rolloutReportSchema.parse(JSON.parse(stored));
    expect(leaders.map((id) => (before.nodes.includes(id) ? 'o' : 'n')).join('')).toMatch(/^o+n+$/);
    // Starved engines elect by themselves, and log that.
    const logs = await team.onAll(
      "grep -c 'heartbeat timeout reached' /var/lib/quorate-services/*/home/logs/engine.log || true",
    );
    const unplanned = logs.reduce((sum, count) => sum + Number(count), 0);
    expect(leaders.filter((id) => after.nodes.includes(id)).length).toBeLessThanOrEqual(1 + unplanned);
    // Each starts closed, and once more to open its listener, before it gets traffic.
    expect(await team.onAll('cat /run/quorate-*/run/engine.starts | wc -l')).toEqual(['2', '2', '2']);
    expect(no_tolerance_ms).toBeTypeOf('number');
  });

  test('old and new nodes of a server had different user ids', async () => {
    const users = await usersOf(scenario.team);
    expect(users.map((ids, server) => new Set([...ids, ...(oldUsers[server] ?? [])]).size)).toEqual([4, 4, 4]);
  });

  test('both operators see the oldest snapshot, and the one from before the upgrade', async () => {
    const { team, oldest } = scenario;
    const lists = await Promise.all([team.lab, team.colleague].map((by) => snapshotsOf(team, by)));
    const [first, second] = lists.map((list) => list.filter(({ id, kind }) => id === oldest || kind === 'upgrade'));
    expect(first?.map(({ kind }) => kind)).toEqual(['scheduled', 'upgrade']);
    expect(second).toEqual(first);
  });

  test('both operators find an audit entry from before the upgrade, which the backup server has', async () => {
    const { team, backup } = scenario;
    for (const operator of [team.lab, team.colleague]) {
      const found = await foundInAudit(operator, '--since', '2h', '--path', AUDITED);
      const [node] = found[0]?.split(' ') ?? [];
      expect(found).toEqual([`${node} read ${AUDITED}`]);
      expect(old.nodes.map(({ id }) => id)).toContain(node);
    }
    expect(await team.run(backup, `gzip -dc ${COPIES}/audit/*.log.gz | grep -F ${AUDITED}`)).toContain('"request"');
  });

  test('the same clients do fail in a bare step-down', async () => {
    const { team } = scenario;
    const stepDown = async () => (await team.admin()).stepDown().then(() => delay(2_000));
    expect((await withStrictClients(await team.target(), stepDown, PAUSE_MS)).failures).not.toEqual([]);
    await team.expectHealthy();
  });

  test('a git revert of the upgrade is refused with nothing changed, and undoing it has nothing to do', async () => {
    const { team } = scenario;
    const before = await observe(team);
    for (const part of Object.keys(before) as (keyof typeof before)[])
      expect(before[part], part).not.toEqual(old[part]);

    team.revert();
    try {
      expect(team.version).toBe(OLD);
      const { exitCode, text } = await losingNothing(team, () => team.quorate('deploy', '--auto-approve'));
      expect(text).toContain('QRT-DOWNGRADE');
      expect(exitCode).toBe(1);
      expect(await observe(team)).toEqual(before);
    } finally {
      team.revert();
    }
    expect(await deployResult(team)).toBe('nothing');
  });
}
