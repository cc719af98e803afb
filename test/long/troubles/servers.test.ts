// Troubles of the stack that `init --hosts` writes. Each test leaves the cluster healthy for the next.
import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { NEWEST_TESTED } from '../../../src/schema/index.js';
import { nodeOn } from '../../support/platforms/hosts/jump-host.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { cutAllPower, equip, expectBackUnattended } from '../../support/stock/hardware.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { recoverFrom } from '../../support/troubles/recovery.js';
import type { Member } from '../../support/troubles/scene.js';

const timeout = 1_200_000;
const failure = (code: string) => ({ exitCode: 1, text: expect.stringContaining(code) });

/** The agent is suspended meanwhile, so that it does not start the engine again. */
const damageData = ({ id }: Member) => `set -e
systemctl kill --signal=STOP quorate-prod-${id}-agent.service
systemctl stop quorate-prod-${id}-engine.service
file=/var/lib/quorate-services/prod-${id}/home/data/vault.db
dd if=/dev/zero of=$file bs=4096 seek=2 count=$(($(stat -c %s $file) / 4096 - 2)) conv=notrunc status=none
systemctl kill --signal=CONT quorate-prod-${id}-agent.service
systemctl start --no-block quorate-prod-${id}-engine.service`;

describe.runIf(HAS_RIG)('three servers with the peer seal', { timeout }, () => {
  let team: Team;
  const names = () => team.servers.map(({ name }) => name);

  beforeAll(async () => {
    team = await Team.start('nspawn', [NEWEST_TESTED.openbao]);
    await team.init();
    // Otherwise the protection would refuse a destroy, and hide whether anything else does.
    team.edit('deletionProtection: true', 'deletionProtection: false');
  }, timeout);
  afterAll(() => team?.stop());

  function hide(path: string): void {
    const aside = join(team.lab.home, 'aside');
    renameSync(path, aside);
    onTestFinished(() => {
      rmSync(path, { recursive: true, force: true });
      renameSync(aside, path);
    });
  }

  /** Causes a fault on one node while another server has a client, waits for its report, and follows the advice. */
  async function repair(
    state: Member['state'],
    code: string,
    cause: (node: Member, server: Server) => Promise<unknown>,
  ) {
    const before = await team.lab.status();
    const server = team.servers.find((one) => nodeOn(before, one).state === state) as Server;
    const node = nodeOn(before, server);
    await team.counting(team.servers.find((one) => one !== server) as Server, () =>
      recoverFrom(team, {
        cause: () => cause(node, server),
        reported: (problem) => problem.code === code && problem.message.includes(node.id),
      }),
    );
  }

  test('are deployed', async () => team.logIn(await team.deploy()));

  test('are not reported as gone without the store, as in a new clone', async () => {
    hide(team.lab.store);
    expect(await team.quorate('destroy', '--auto-approve')).toMatchObject(failure('QRT-STORE-MISSING'));
    expect(await team.quorate('down')).toMatchObject(failure('QRT-STORE-MISSING'));
  });

  test('are not reported as gone without the state', async () => {
    hide(join(team.lab.store, 'terraform.tfstate'));
    expect(await team.quorate('destroy', '--auto-approve')).toMatchObject(failure('QRT-STATE-OUTDATED'));
  });

  describe('and a shared store', () => {
    beforeAll(async () => void (await team.share()));

    test('a node whose disk is not mounted is kept, and returns with that disk', async () => {
      const ids = async () => (await team.lab.status()).nodes.map(({ id }) => id);
      const before = await ids();
      await team.rig.run('three', "systemctl stop 'quorate-*'; mv /var/lib/quorate-services /var/lib/disk");
      expect((await team.quorate('status')).text).toContain('QRT-HOST-DISK');
      const { text } = await team.quorate('diff', '--details');
      expect(text).toContain('QRT-HOST-DISK');
      expect(text).not.toContain('create quorate_hosted_machine');
      await team.rig.run('three', 'mv /var/lib/disk /var/lib/quorate-services');
      await team.deploy();
      expect(await ids()).toEqual(before);
    });

    test('the advice of status repairs a leader that was sealed manually', () =>
      repair('active', 'QRT-SEALED', async (_, { address }) =>
        (await team.access.admin(address)).write('sys/seal', {}),
      ));

    test('the advice of status repairs a node that was removed manually', () =>
      repair('standby', 'QRT-REMOVED', async ({ id }) => (await team.admin()).raft.removePeer(id)));

    test('the advice of status repairs a damaged data file', () =>
      repair('standby', 'QRT-DATA-DAMAGED', (node, server) => team.run(server, damageData(node))));

    test('the advice of status repairs a power cut of all servers', () =>
      recoverFrom(team, {
        cause: async () => {
          await cutAllPower(team.rig, names());
          await Promise.all(names().map((name) => team.rig.booted(name)));
        },
        reported: ({ fix }) => fix.includes('quorate unseal prod'),
      }));

    test('with TPMs, the servers come back from a power cut by themselves', async () => {
      await Promise.all(names().map((name) => equip(team.rig, name, 'tpm')));
      team.edit('Seal.peers()', 'Seal.peers({ tpm: true })');
      await team.deploy();
      await expectBackUnattended(team.rig, names(), team.access, team.servers[0].address);
      await team.expectHealthy();
    });

    test('the cluster is reported as gone once it is destroyed', async () => {
      await team.succeeds(team.lab, 'destroy', '--auto-approve');
      expect((await team.quorate('destroy', '--auto-approve')).text).toContain('nothing to do');
      await team.succeeds(team.lab, 'down');
    });
  });
});
