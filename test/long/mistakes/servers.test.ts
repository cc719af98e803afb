import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { flat } from '../../support/mistakes/deployment.js';
import { expectRefused, harmless, identityOf, mistakesOfEveryPlatform } from '../../support/mistakes/everywhere.js';
import { HARMFUL, MEMBER, MISTAKES, OLD, playSequence, seeds } from '../../support/mistakes/sequences.js';
import { Site } from '../../support/mistakes/site.js';
import { SOAK } from '../../support/soak.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const SEEDS = seeds();

for (const kind of ['machines', 'hosts'] as const) {
  const runs = HAS_RIG;

  describe.runIf(runs)(`ordinary mistakes with a cluster on Platform.${kind}`, { timeout: 1_200_000 }, () => {
    let site: Site;
    beforeAll(async () => {
      site = await Site.prepare(kind);
      await site.bootstrap();
      for (const part of ['store', 'state'] as const) await site.backUp(part, OLD);
    }, 1_200_000);
    afterAll(() => site?.end());

    mistakesOfEveryPlatform(() => site);

    if (kind === 'hosts')
      test('its hosts have its identity', async () => {
        expect(await site.rig?.run('two', 'cat /var/lib/quorate-nodes/*/environment-id')).toBe(identityOf(site));
      });

    test("a colleague's clone starts no second cluster, and doctor and status say what it needs", async () => {
      await harmless(site, 'stack in a clone', async () => {
        expectRefused(await site.deploy(), 'QRT-STORE-MISSING', `Copy .quorate/${site.name} from whoever deployed it`);
        expectRefused(await site.quorate('doctor', '--quiet'), `${site.name} is already deployed`);
        expect((await site.quorate('status')).text).toContain('If somebody else deployed it, get its store');
        // With a copy of the directory it operates the same machines.
        await site.here.run('sh', ['-c', `mkdir -p .quorate && cp -a '${site.lab.store}' .quorate/`]);
        expect((await site.quorate('status')).exitCode).toBe(0);
      });
    });

    test('a renamed stack with a new state does not take the virtual IP address', async () => {
      await harmless(site, 'stack renamed with its state path', async () => {
        expectRefused(await site.deploy(), 'QRT-ADDRESS-IN-USE', `quorate rename ${site.name} ${site.name}-next`);
      });
    });

    if (kind === 'machines')
      test('wrong credentials replace no server that answers', async () => {
        await harmless(site, 'credentials wrong', async () => {
          expectRefused(await site.terraform('apply'), 'QRT-SERVER-RUNNING', 'credentials');
        });
      });

    if (kind === 'machines')
      test('a deploy with wrong credentials and no VPN changes nothing when it is declined', async () => {
        await harmless(site, 'credentials wrong', async () => {
          const command = `unshare --net '${process.execPath}' '${join(site.lab.dir, 'bin/quorate.mjs')}' deploy ${site.name}`;
          const { text } = flat(
            await site.lab.run('script', ['-qec', command, '/dev/null'], { input: 'no\n', variables: site.variables }),
          );
          expect(text).toContain('most servers were not found');
          expect(text).toContain('Nothing was changed.');
        });
        await site.healthy();
      });

    test('a lost state stops every plan', async () => {
      await harmless(site, 'state lost', async () => {
        expectRefused(await site.deploy(), 'QRT-STATE-OUTDATED', '--rebuild-state');
        expectRefused(await site.terraform('apply', `-target=${MEMBER}`), 'QRT-STATE-OUTDATED');
      });
    });

    if (kind === 'machines')
      test("-target does not destroy a voter's server", async () => {
        const voters = await site.serving();
        site.edit({ generation: 1 });
        const server = (
          await site.lab.run('grep', ['-om1', 'rig_server\\.[^"]*', join(site.lab.store, 'terraform.tfstate')])
        ).stdout;
        expectRefused(
          await site.terraform('apply', `-target=${server}`, '-target=quorate_stock_machine.a'),
          'QRT-STILL-MEMBER',
        );
        expect(await site.machines()).toEqual(expect.arrayContaining([...voters]));
        expect(await site.serving()).toEqual(voters);
      });

    test('a whole deploy replaces the machines', async () => {
      const before = await site.serving();
      site.edit({ generation: 1 });
      await site.deployed();
      expect((await site.healthy()).filter((id) => before.includes(id))).toEqual([]);
    });

    test('a store from before that is reported as outdated, and nothing recovers the healthy cluster', async () => {
      await harmless(site, 'store aged', async () => {
        expectRefused(await site.deploy(), 'QRT-STORE-OUTDATED');
        const undo = await MISTAKES['state aged'](site);
        try {
          const { stdout } = await site.quorate('status', '--json');
          expect(JSON.parse(stdout).problems).toMatchObject([{ code: 'QRT-STORE-OUTDATED' }]);
          expect(stdout).not.toMatch(HARMFUL);
          expectRefused(await site.deploy(), 'QRT-STORE-OUTDATED');
          expectRefused(await site.quorate('restore', '--snapshot', 'latest'), 'QRT-STORE-OUTDATED');
        } finally {
          await undo();
        }
      });
    });

    test('a state from before that is reported as outdated', async () => {
      await harmless(site, 'state aged', async () => {
        expectRefused(await site.deploy(), 'QRT-STATE-OUTDATED');
        expectRefused(await site.terraform('apply', `-target=${MEMBER}`), 'QRT-STATE-OUTDATED');
      });
    });

    test.each(SEEDS)('the random mistakes of seed %d cost nothing', async (seed) => {
      await playSequence(site, seed);
    });

    const states = ['state aged', 'state lost'] as const;
    test.each(SOAK ? states : [states[kind === 'machines' ? 0 : 1]])(
      '--rebuild-state moves it to new machines: %s',
      async (mistake) => {
        const before = await site.serving();
        await MISTAKES[mistake](site);
        await site.deployed('--rebuild-state');
        expect((await site.serving()).filter((id) => before.includes(id))).toEqual([]);
        // Only Terraform deletes servers, and it has lost these.
        if (kind === 'machines') for (const id of before) await site.rig?.destroy(`${site.name}-${id}`);
        await site.healthy();
        expect(await site.deployed()).toContain('nothing to do');
      },
    );

    test('--rebuild-state removes a machine that was enrolled with a discarded state, and replaces no member', async () => {
      const before = await site.serving();
      await site.backUp('state', 'before the failure');
      site.edit({ generation: 2 });
      await site.terraform('apply', `-target=${MEMBER}`);
      await site.putBack('state', 'before the failure');
      // `-target` has created the machines of all slots, and enrolled one.
      const surplus = (await site.machines()).filter((id) => !before.includes(id));
      expect(surplus).toHaveLength(3);
      const id = surplus.find((one) => one.startsWith('a-'));

      // A host has two addresses, so this deploy wipes the enrolled machine and leaves its record.
      await site.deployed();
      const voters = await site.serving();
      expect((await site.machines()).filter((one) => !voters.includes(one))).toEqual(kind === 'hosts' ? [] : surplus);
      const fix = expect.stringMatching(`${id} remains, .* --rebuild-state\` removes it`);
      expect((await site.lab.status()).problems).toMatchObject([{ code: 'QRT-DOWN', fix }]);

      expect(await site.deployed('--rebuild-state')).toContain(`${id} is left over`);
      // Only Terraform deletes servers, and it has lost these.
      if (kind === 'machines') for (const one of surplus) await site.rig?.destroy(`${site.name}-${one}`);
      expect(await site.healthy()).toEqual(voters);
      expect(await site.deployed('--rebuild-state')).toContain('nothing to do');
    });
  });
}
