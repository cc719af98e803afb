import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { OwnMachines } from '../../support/labs/own-machines.js';
import { SERVERS } from '../../support/labs/platform.js';
import { HAS_QEMU } from '../../support/qemu/virtual-machine.js';
import { SOAK } from '../../support/soak.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const KINDS = [
  { kind: 'nspawn', server: 'rig_server', runs: HAS_RIG, timeout: 900_000 },
  {
    kind: 'qemu',
    server: 'openstack_compute_instance_v2',
    runs: HAS_RIG && HAS_QEMU,
    timeout: 3_600_000,
  },
] as const;

for (const { kind, server, runs, timeout } of KINDS.filter((one) => one.kind === SERVERS)) {
  describe.runIf(runs)(`a cluster on stock ${kind} machines of another provider`, { timeout }, () => {
    let own: OwnMachines;
    let nodes: string[];
    let variables = {};
    beforeAll(async () => {
      own = await OwnMachines.start({ kind, openStack: server !== 'rig_server' });
    }, timeout);
    afterAll(() => own.end(), timeout);

    test('is bootstrapped by cdktf deploy, and a second deploy has nothing to do', async () => {
      await own.lab.cdktfDeploy();
      if (kind === 'nspawn') expect((await own.lab.status()).virtual_ip?.holders).toHaveLength(1);
      nodes = await own.whole();
      const { stdout } = await own.lab.quorate(['deploy', own.lab.environment, '--auto-approve', '--json']);
      expect(JSON.parse(stdout).result).toBe('nothing');
    });

    test('has no login, no word and no cloud-init left on a machine, and a packet filter', async () => {
      const state = readFileSync(join(own.lab.store, 'terraform.tfstate'), 'utf8');
      const words = [...new Set([...state.matchAll(/content\\":\\"([0-9a-f]{64})/g)].map(([, word]) => word))];
      expect(words).toHaveLength(3);
      const command = `getent passwd quorate-set-up || echo no login
        echo ${words[0]} > /var/log/planted
        grep -rlF ${words.map((word) => `-e ${word}`).join(' ')} /etc /root /home /var/lib/cloud /var/log /run 2>/dev/null
        rm /var/log/planted
        ls /etc/cloud/cloud-init.disabled /etc/sudoers.d/*cloud* 2>/dev/null
        nft list chain inet quorate input | grep -o 'policy drop'`;
      expect((await own.rig.run(own.nameOf(nodes[0]), command)).trim().split('\n')).toEqual([
        'no login',
        '/var/log/planted',
        '/etc/cloud/cloud-init.disabled',
        'policy drop',
      ]);
    });

    test('replaces the leader when it has lost its power, and loses no write', async () => {
      const { leader } = await own.healthy();
      await own.whileCounting(async () => {
        await own.rig.cutPower(own.nameOf(leader));
        expect(await own.deploy()).toContain(`${leader} is stopped`);
      });
      const after = await own.whole();
      expect(nodes.filter((id) => !after.includes(id))).toEqual([leader]);
      nodes = after;
    });

    test('would replace servers that their provider changes in place', async () => {
      const { text } = await own.lab.quorate(['diff', own.lab.environment], { variables: { LABEL: '-larger' } });
      expect(text.match(new RegExp(`(?:destroy \\+ create|update) ${server}`, 'g')), text).toEqual(
        Array(3).fill(`destroy + create ${server}`),
      );
    });

    // Virtual machines have been created and replaced above, and `qemu-hosts` upgrades on them.
    if (kind === 'nspawn' || SOAK)
      test('is upgraded blue/green, and loses no write', async () => {
        variables = { ENGINE: 'openbao@2.7.2' };
        await own.whileCounting(() => own.deploy(variables));
        expect((await own.whole()).filter((id) => nodes.includes(id))).toEqual([]);
        expect((await own.healthy()).nodes.map(({ version }) => version)).toEqual(['2.7.2', '2.7.2', '2.7.2']);
      });

    test('is destroyed with all of its servers', async () => {
      await own.quorate(['destroy', '--auto-approve'], variables);
      expect(await own.rig.list()).toEqual([]);
      expect(own.cloud?.unknown ?? []).toEqual([]);
    });
  });
}
