import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { entryOf } from '../../support/labs/counting-client.js';
import { SLOW_LINK } from '../../support/platforms/hosts/link.js';
import { OldClient } from '../../support/platforms/hosts/old-client.js';
import { RentedServers } from '../../support/platforms/hosts/rented.js';
import { footprintOf, type Server } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 1_200_000;

describe.runIf(HAS_RIG)('three servers behind a slow link', { timeout }, () => {
  let rented: RentedServers;
  let metRemovedNode: object;
  let servers: readonly Server[];

  beforeAll(async () => {
    ({ rented, servers } = await RentedServers.start('nspawn', ['one', 'two', 'three']));
  });
  afterAll(() => rented?.stop());

  /** The size of the largest deleted file that an upload holds open. */
  async function largest(): Promise<number> {
    const held =
      "for file in $(find /proc/[0-9]*/fd/3 -lname '/var/tmp/quorate-upload*' 2> /dev/null); do stat -Lc %s $file; done";
    const sizes = await Promise.all(servers.map(({ name }) => rented.rig.run(name, `${held}; true`)));
    return Math.max(...sizes.flatMap((lines) => lines.split('\n').map(Number)));
  }

  /** Deploys on a terminal, and answers when a server has 100 MB. */
  async function answerLate(answer: 'yes' | 'no') {
    const { lab } = rented;
    const typing = `{ until [ -e ${answer} ]; do sleep 0.2; done; echo ${answer}; } | script -qec 'npx quorate deploy ${lab.environment}' /dev/null`;
    const deploy = lab.run('sh', ['-c', typing]);
    try {
      await expect.poll(largest, { timeout: 120_000, interval: 1_000 }).toBeGreaterThan(100e6);
    } finally {
      writeFileSync(join(lab.dir, answer), '');
    }
    return await deploy;
  }

  test('begin to get the image while a deploy waits for approval, and keep nothing if it is refused', async () => {
    const { rig, footprints } = rented;
    rented.declare(servers, 'vault@1.21.3');

    expect((await answerLate('no')).text).toContain('Nothing was changed.');
    await expect.poll(largest, { timeout: 60_000, interval: 1_000 }).toBe(0);
    for (const server of servers) expect(await footprintOf(rig, server)).toBe(footprints.get(server));
  });

  test('get nothing from a deploy that differs from the approved one', async () => {
    const { lab, link } = rented;
    await lab.quorate(['review', '--stack', lab.environment, '--out', 'approved.json']);
    rented.declare(servers, 'vault@1.21.3', { maxEntrySize: 2 << 20 });
    const earlier = link.uploadedBytes;

    expect((await rented.quorate('deploy', '--approved', 'approved.json')).text).toContain('QRT-REVIEW-NOT-APPROVED');
    expect(link.uploadedBytes - earlier).toBeLessThan(1e6);
  });

  test('get the image over it once, although it breaks', async () => {
    const { link, rig } = rented;
    link.shape = SLOW_LINK;
    link.cut();
    const earlier = link.uploadedBytes;
    const cut = expect.poll(() => link.uploadedBytes - earlier, { timeout }).toBeGreaterThan(100e6);
    const [text] = await Promise.all([rented.deploy(servers, 'vault@1.21.3'), cut.then(() => link.cut())]);

    expect(text).toMatch(/ broke: resuming\n.*: copy engine\/vault to \S+: [1-9]\d+ of \d+ MB/);
    // After a quiet while, a line that begins with "still waiting" quotes the latest one.
    expect(text.match(/^ +machine \S+: copy bin\/node, engine\/vault from /gm)).toHaveLength(2);
    expect((link.uploadedBytes - earlier) / (await rented.compressedBytes())).toSatisfy(
      (ratio) => ratio > 1 && ratio < 1.2,
    );
    for (const { name } of servers) {
      const files = await rig.run(name, 'ls /var/lib/quorate-services/*');
      expect(files.match(/image|staging/g)).toEqual(['image']);
    }
  });

  test('get it from the workstation if a server passes on other bytes', async () => {
    const { link, rig } = rented;
    link.shape = undefined;
    link.cut();
    // The listener runs as nobody.
    const cat = '#!/bin/sh\n[ "$(id -u)" != 65534 ] || echo damaged\nexec /usr/bin/cat "$@"';
    for (const { name } of servers) await rig.run(name, `echo '${cat}' > /usr/sbin/cat; chmod 755 /usr/sbin/cat`);

    const [first] = servers as [Server];
    const { ca } = await entryOf(rented.access, first.address);

    const upgrade = rented.counting(first, () => rented.deploy(servers, 'vault@1.21.4'));
    // On every server, because the node that is removed last may be destroyed before it learns of its removal.
    const watch = async (port: number) => {
      const clients = servers.map(({ address }) => new OldClient(`https://${address}:${port}`, ca, ''));
      return (await Promise.all(clients.map((client) => client.meetsRemovedNode(upgrade)))).includes(true);
    };
    const [text, clientsPort, oldNodesPort] = await Promise.all([upgrade, watch(8200), watch(8210)]);
    metRemovedNode = { clientsPort, oldNodesPort };

    expect(text).toContain('copy engine/vault from ');
    for (const { address } of servers) expect(text).toContain(`copy engine/vault to ${address}: `);
  });

  test('in that upgrade, an open connection leaves the old node before it is removed', () => {
    expect(metRemovedNode).toEqual({ clientsPort: false, oldNodesPort: true });
  });

  test('and the key of the seal stays', async () => {
    const keys = JSON.parse((await rented.quorate('keys status', '--json')).stdout);
    expect(keys.peer_seal).toMatchObject({ generation: 1, rotation_due: false });
  });

  test('keep what they got during the approval', async () => {
    const { link, rig } = rented;
    for (const { name } of servers) await rig.run(name, 'rm /usr/sbin/cat');
    rented.declare(servers, 'vault@2.0.1');
    const earlier = link.uploadedBytes;

    const { exitCode, text } = await answerLate('yes');

    expect(exitCode, text).toBe(0);
    expect(link.uploadedBytes - earlier).toBeLessThan(await rented.compressedBytes());
  });
});
