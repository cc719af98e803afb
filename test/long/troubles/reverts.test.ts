// Servers that come back with nodes which the store has long replaced. Each test leaves the cluster healthy for the next.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NEWEST_TESTED, type Problem } from '../../../src/schema/index.js';
import { nodeOn } from '../../support/platforms/hosts/jump-host.js';
import { footprintOf, type Server } from '../../support/platforms/hosts/servers.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { recoverFrom } from '../../support/troubles/recovery.js';
import { clone, revert, snapshot } from '../../support/troubles/virtual-machines.js';

const timeout = 1_200_000;
const [OLD, NEW] = ['2.7.1', NEWEST_TESTED.openbao];

const names =
  (code: string, ...words: readonly string[]) =>
  (problem: Problem) =>
    problem.code === code && words.every((word) => problem.message.includes(word));

describe.runIf(HAS_RIG)('the advice of status leads back to three voters', { timeout }, () => {
  let team: Team;
  /** The node of each server when its snapshot was taken. */
  const earlier = new Map<Server, string>();
  const nodesOn = (server: Server) => team.run(server, 'ls /var/lib/quorate-services');

  beforeAll(async () => {
    team = await Team.start('nspawn', [OLD, NEW]);
    await team.init();
    team.edit('deletionProtection: true', 'deletionProtection: false');
  }, timeout);
  afterAll(() => team?.stop());

  test('in a cluster that was upgraded after its servers got snapshots', async () => {
    await team.logIn(await team.deploy());
    const report = await team.lab.status();
    for (const server of team.servers) {
      earlier.set(server, nodeOn(report, server).id);
      await snapshot(team, server);
    }
    team.edit(OLD, NEW);
    await team.deploy();
  });

  async function replaceStale(server: Server, cause: () => Promise<unknown>, id = earlier.get(server) ?? '') {
    await recoverFrom(team, { cause, reported: names('QRT-STALE-NODE', server.address, id) });
    expect(await nodesOn(server)).toBe(`prod-${nodeOn(await team.lab.status(), server).id}`);
  }

  test('after one server was reverted to before an upgrade', () => {
    const [, , server] = team.servers;
    return replaceStale(server, () => revert(team, [server]));
  });

  test('after the system disk of a server was reverted without its data', async () => {
    const [, server] = team.servers;
    const { id } = nodeOn(await team.lab.status(), server);
    await replaceStale(server, () => revert(team, [server], ['system']));
    expect(nodeOn(await team.lab.status(), server).id).toBe(id);
  });

  test('after all servers were reverted, whose nodes a deploy keeps', async () => {
    const cause = async () => {
      await revert(team, team.servers);
      const { exitCode, text } = await team.quorate('deploy', '--auto-approve');
      expect({ exitCode, text }).toEqual({ exitCode: 1, text: expect.stringContaining('It is kept') });
      for (const [server, id] of earlier) expect(await nodesOn(server)).toBe(`prod-${id}`);
      // The team has reverted the servers in order to undo the upgrade.
      team.edit(NEW, OLD);
    };
    const typed = await recoverFrom(team, { cause, reported: names('QRT-REVERTED', ...earlier.values()) });
    expect(typed.map((line) => line.split(' ')[0])).toEqual(['recover', 'deploy']);
    expect((await team.quorate('diff')).exitCode).toBe(0);
  });

  test('after the data disk of a server was restored', () => {
    const [server] = team.servers;
    return replaceStale(server, () => revert(team, [server], ['data']));
  });

  test('after a server was replaced by a clone of another', async () => {
    const [, original, server] = team.servers;
    const { id } = nodeOn(await team.lab.status(), original);
    await replaceStale(server, () => clone(team, original, server), id);
    expect(nodeOn(await team.lab.status(), original).id).toBe(id);
  });

  test('and a destroy leaves nothing, not even an earlier node', async () => {
    await revert(team, [team.servers[0]]);
    await team.succeeds(team.lab, 'destroy', '--auto-approve');
    for (const [server, footprint] of team.footprints) expect(await footprintOf(team.rig, server)).toBe(footprint);
  });
});
