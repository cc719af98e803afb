import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { SLOW_LINK } from '../../support/platforms/hosts/link.js';
import { RentedServers } from '../../support/platforms/hosts/rented.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 1_200_000;

describe.runIf(HAS_RIG)('three servers behind a slow link', { timeout }, () => {
  let rented: RentedServers;
  let servers: readonly Server[];

  beforeAll(async () => {
    ({ rented, servers } = await RentedServers.start('nspawn', ['one', 'two', 'three']));
  });
  afterAll(() => rented?.stop());

  test('get the image over it once, although it breaks', async () => {
    const { link, rig } = rented;
    link.shape = SLOW_LINK;
    const cut = expect.poll(() => link.uploadedBytes, { timeout }).toBeGreaterThan(30e6);
    const [text] = await Promise.all([rented.deploy(servers, 'openbao@2.6.2'), cut.then(() => link.cut())]);

    expect(text).toMatch(/ broke: resuming\n.*: copy bin\/node to \S+: [1-9]\d+ of \d+ MB/);
    expect(text.match(/copy bin\/node, engine\/bao from /g)).toHaveLength(2);
    expect(link.uploadedBytes / rented.compressedBytes()).toSatisfy((ratio) => ratio > 1 && ratio < 1.2);
    for (const { name } of servers) {
      const files = await rig.run(name, 'ls /var/lib/quorate-services/*');
      expect(files.match(/image|staging/g)).toEqual(['image']);
    }
  });

  test('get it from the workstation if a server passes on other bytes, and keep the key of the seal', async () => {
    const { link, rig } = rented;
    link.shape = undefined;
    link.cut();
    // The listener runs as nobody.
    const cat = '#!/bin/sh\n[ "$(id -u)" != 65534 ] || echo damaged\nexec /usr/bin/cat "$@"';
    for (const { name } of servers) await rig.run(name, `echo '${cat}' > /usr/sbin/cat; chmod 755 /usr/sbin/cat`);

    const text = await rented.counting(servers[0] as Server, () => rented.deploy(servers, 'openbao@2.7.2'));

    expect(text).toContain('copy engine/bao from ');
    for (const { address } of servers) expect(text).toContain(`copy engine/bao to ${address}: `);
    const keys = JSON.parse((await rented.quorate('keys status', '--json')).stdout);
    expect(keys.peer_seal).toMatchObject({ generation: 1, rotation_due: false });
  });
});
