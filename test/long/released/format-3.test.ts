import { readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { expectOldAgentsRefused, PREVIOUS_RELEASE } from '../../support/labs/old-agents.js';
import { hasRelease, releasedCheckout } from '../../support/labs/released.js';
import { Site } from '../../support/mistakes/site.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const COMMIT = '9994b5cf';
const timeout = 1_200_000;
const isPossible = HAS_RIG && (await hasRelease(COMMIT));

describe.runIf(isPossible)(`a cluster with the peer seal that ${COMMIT} created on hosts`, { timeout }, () => {
  let site: Site;
  let voters: readonly string[];

  async function expectReplacedByDeploy(): Promise<void> {
    const before = voters;
    await site.deployed();
    voters = await site.healthy();
    expect(voters.filter((id) => before.includes(id))).toEqual([]);
  }

  beforeAll(async () => {
    site = await Site.prepare('hosts');
    site.lab.takeSources(await releasedCheckout(COMMIT));
    await site.bootstrap();
    voters = await site.serving();
    site.lab.takeSources();
  }, timeout);
  afterAll(() => site?.end());

  test('is refused by this version, which changes nothing', async () => {
    const before = site.records();
    await expectOldAgentsRefused(site.lab);
    expect(site.records()).toEqual(before);
    expect(await site.machines()).toEqual(voters);
  });

  test('gets new machines from the previous release, whose logs this version shows', async () => {
    site.lab.takeSources(await releasedCheckout(PREVIOUS_RELEASE));
    await expectReplacedByDeploy();
    site.lab.takeSources();
    expect(await site.lab.status()).toMatchObject({ healthy: true, problems: [], seal: { type: 'peers' } });
    const { text } = await site.quorate('logs');
    for (const id of voters) expect(text).toContain(`${id} engine`);
  });

  test('gets new machines from this version, and keeps its data and its identity', async () => {
    const read = (file: string) => readFileSync(path.join(site.lab.store, file), 'utf8');
    const { id } = JSON.parse(read('identity'));
    await expectReplacedByDeploy();
    const servers = (await site.rig?.list()) ?? [];
    const marks = servers.map(({ name }) => site.rig?.run(name, 'cat /var/lib/quorate-nodes/*/environment-id'));
    expect(await Promise.all(marks)).toEqual([id, id, id]);
    expect(read('terraform.tfstate')).toContain(Buffer.from(id).toString('base64'));
  });

  test('has nothing to do afterwards', async () => {
    expect(await site.deployed()).toContain('nothing to do');
  });
});
