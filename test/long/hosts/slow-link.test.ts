import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { entryOf } from '../../support/labs/counting-client.js';
import { SLOW_LINK } from '../../support/platforms/hosts/link.js';
import { OldClient } from '../../support/platforms/hosts/old-client.js';
import { RentedServers } from '../../support/platforms/hosts/rented.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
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

  test('get the image over it once, although it breaks', async () => {
    const { link, rig } = rented;
    link.shape = SLOW_LINK;
    const cut = expect.poll(() => link.uploadedBytes, { timeout }).toBeGreaterThan(30e6);
    const [text] = await Promise.all([rented.deploy(servers, 'vault@1.21.3'), cut.then(() => link.cut())]);

    expect(text).toMatch(/ broke: resuming\n.*: copy bin\/node to \S+: [1-9]\d+ of \d+ MB/);
    expect(text.match(/copy bin\/node, engine\/vault from /g)).toHaveLength(2);
    expect(link.uploadedBytes / rented.compressedBytes()).toSatisfy((ratio) => ratio > 1 && ratio < 1.2);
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
    const watch = (port: number) => new OldClient(`https://${first.address}:${port}`, ca, '').meetsRemovedNode(upgrade);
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
});
