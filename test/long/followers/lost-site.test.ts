import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { idsOf } from '../../support/followers/sites.js';
import { type BucketStore, startBucketStore } from '../../support/labs/bucket-store.js';
import { Lab } from '../../support/labs/lab.js';
import { OwnMachines } from '../../support/labs/own-machines.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 1_200_000;

describe.runIf(HAS_RIG)('a primary site that is lost with all that it had', { timeout }, () => {
  let own: OwnMachines;
  let bucket: BucketStore;
  /** A computer elsewhere: a new checkout, without an image and without Terraform's state. */
  let elsewhere: Lab;
  const failover = () => elsewhere.quorate(['failover', elsewhere.environment, '--to-followers', '--yes', '--json']);

  beforeAll(async () => {
    bucket = await startBucketStore();
    own = await OwnMachines.start({ kind: 'nspawn', variables: { FOLLOWERS: '1', ENGINE: 'openbao@2.7.2' } });
    elsewhere = Lab.create({ environment: own.lab.environment });
    for (const lab of [own.lab, elsewhere]) bucket.nameIn(lab);
    await own.deploy();
  }, timeout);
  afterAll(async () => {
    bucket.trouble.mode = 'well';
    rmSync(join(elsewhere.dir, '..'), { recursive: true });
    await own.end().finally(() => bucket.stop());
  }, timeout);

  test('its non-voter waits for the store, and then takes over without voters, image and state', async () => {
    const { nodes, cluster_id } = await own.lab.status();
    const [voters, [nonVoter]] = [nodes.filter(({ voter }) => voter), nodes.filter(({ voter }) => !voter)];
    expect([voters.length, nonVoter?.zone]).toEqual([3, 'dc-2']);
    const engineOf = () => own.rig.run(own.nameOf(nonVoter?.id), 'systemctl show -P MainPID quorate-engine.service');
    const engine = await engineOf();
    await own.access.prepareMount(own.entry);
    const kept = (await own.access.admin(own.entry)).kv2('tests');
    await kept.put('before', { n: 1 });
    await new Promise((followed) => setTimeout(followed, 2_000));

    // The voters are all who could give the key of the seal.
    for (const { id } of voters) await own.rig.cutPower(own.nameOf(id));
    const project = join(own.lab.dir, '.quorate');
    renameSync(project, `${project}-away`);
    try {
      bucket.trouble.mode = 'unreachable';
      expect(await failover()).toMatchObject({ exitCode: 1, text: expect.stringMatching(/QRT-(WORKING-)?STORE/) });
      expect(await engineOf()).toBe(engine);

      bucket.trouble.mode = 'well';
      const { exitCode, text, stdout } = await failover();
      expect(exitCode, text).toBe(0);
      expect(JSON.parse(stdout)).toMatchObject({ cluster_id, leader: nonVoter?.id, voters: [nonVoter?.id] });
      expect(existsSync(join(elsewhere.dir, '.quorate/images'))).toBe(false);
    } finally {
      renameSync(`${project}-away`, project);
    }
    // With the token of before, through the same address.
    await expect.poll(async () => (await kept.get('before'))?.data, { timeout: 60_000 }).toEqual({ n: 1 });
  });

  test('a deploy gives the primary site up, and makes three voters in the second', async () => {
    const variables = { NODES: '0', FOLLOWERS: '3' };
    await own.whileCounting(() => own.deploy(variables));
    const ids = await own.whole();
    expect(idsOf((await own.lab.status()).nodes.filter(({ zone }) => zone === 'dc-2'))).toEqual(ids);
    await own.quorate(['destroy', '--auto-approve'], variables);
  });
});
