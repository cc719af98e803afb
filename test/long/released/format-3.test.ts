import { readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { hasRelease, releasedCheckout } from '../../support/labs/released.js';
import { Site } from '../../support/mistakes/site.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const COMMIT = '9994b5cf';
const isThere = await hasRelease(COMMIT);

// Nodes on hosts and on machines have the peer seal.
for (const kind of ['local', 'hosts'] as const) {
  describe.runIf(isThere && (kind === 'local' || HAS_RIG))(
    `a cluster that ${COMMIT} created on the platform ${kind}`,
    () => {
      let client: Site;
      let voters: readonly string[];

      beforeAll(async () => {
        client = await Site.prepare(kind);
        client.lab.takeSources(await releasedCheckout(COMMIT));
        await client.bootstrap();
        voters = await client.serving();
        client.lab.takeSources();
      }, 1_200_000);
      afterAll(() => client?.end());

      test('is healthy with its own agents, and shows their logs', async () => {
        const { exitCode, stdout } = await client.lab.quorate(['status', client.name, '--json']);
        const seal = { type: kind === 'local' ? 'static' : 'peers' };
        expect({ exitCode, ...JSON.parse(stdout) }).toMatchObject({
          exitCode: 0,
          healthy: true,
          problems: [],
          notes: [expect.stringContaining('An earlier version of Quorate deployed this cluster.')],
          seal,
        });
        const { text } = await client.quorate('logs');
        for (const id of voters) expect(text).toContain(`${id} engine`);
      });

      test('gets new machines and its identity from the next deploy, and keeps its data', async () => {
        await client.deployed();
        expect((await client.healthy()).filter((id) => voters.includes(id))).toEqual([]);
        const read = (file: string) => readFileSync(path.join(client.lab.store, file), 'utf8');
        const { id } = JSON.parse(read('identity'));
        const { rig } = client;
        const marks = rig
          ? await Promise.all(
              (await rig.list()).map(({ name }) => rig.run(name, 'cat /var/lib/quorate-nodes/*/environment-id')),
            )
          : (await client.access.environment.driver.list(client.name)).map(({ identity }) => identity);
        expect(marks).toEqual([id, id, id]);
        expect(read('terraform.tfstate')).toContain(Buffer.from(id).toString('base64'));
      }, 1_200_000);

      test('has nothing to do afterwards', async () => {
        expect(await client.deployed()).toContain('nothing to do');
        expect(JSON.parse((await client.lab.quorate(['status', client.name, '--json'])).stdout).notes).toEqual([]);
      });
    },
  );
}
