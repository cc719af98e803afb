import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import path from 'node:path';
import { pipeline } from 'node:stream';
import { describe, expect, onTestFinished, test } from 'vitest';
import { startAws } from '../../aws/aws-server.js';
import { Sshd } from '../../channel/support/sshd.js';
import { until } from '../../engine/support/until.js';
import { temporaryFolder } from '../../operation/support/temporary-folder.js';
import { HAS_RIG, startRig } from '../../stock/rig.js';
import { EVERYTHING } from '../support/everything.js';
import { labOn } from './stock-cluster.js';

const ACCESS_KEY = '[default]\naws_access_key_id = tests\naws_secret_access_key = of-no-use-elsewhere\n';
const KEPT = '/var/lib/quorate/config/storage-credentials';

/** Lets machines reach a server on loopback at this address. @returns the port there */
async function relayed(address: string, port: number): Promise<number> {
  const relay = createServer((client) => pipeline(client, connect(port, '127.0.0.1'), client, () => client.destroy()));
  onTestFinished(() => void relay.close());
  await once(relay.listen(0, address), 'listening');
  return (relay.address() as AddressInfo).port;
}

describe.runIf(EVERYTHING && HAS_RIG)('a machine of another provider', () => {
  test('gets the credentials for each storage of snapshots, and loses them', { timeout: 1_200_000 }, async () => {
    const rig = await startRig({ kind: 'nspawn' });
    onTestFinished(() => rig.stop(), 120_000);
    const [sshd, folder, aws] = await Promise.all([Sshd.start(), temporaryFolder(), startAws()]);
    onTestFinished(() => aws.stop());
    await fetch(`${aws.url}/snapshots`, { method: 'PUT' });
    const { port = 22, user, hostKey, privateKey } = sshd.target;
    const host = rig.operator;
    const endpoint = `http://${host}:${await relayed(host, Number(new URL(aws.url).port))}`;
    const places = [
      [privateKey, { host, port: await relayed(host, port), user, folder, hostKey, credentialsId: 'nas' }],
      [ACCESS_KEY, { endpoint, bucket: 'snapshots', region: 'us-east-1', credentialsId: 's3' }],
    ] as const;
    const entry = `Entry.virtualIp('${rig.freeAddress()}')`;
    const { lab, change } = labOn(rig, { entry });
    onTestFinished(() => rmSync(path.dirname(lab.folder), { recursive: true, force: true }));
    const onMachine = async (script: string) => rig.run((await rig.list())[0]?.name ?? '', script);
    const engines = new Set<string>();

    for (const [input, place] of places) {
      const stored = await lab.quorate(['keys', 'credentials', lab.environment, '--id', place.credentialsId], {
        input,
      });
      expect(stored.exitCode, stored.text).toBe(0);
      change({ entry, props: { nodes: '1', snapshots: `Snapshots.every('5s').copyTo(${JSON.stringify(place)})` } });
      await lab.deploy();
      await until('there is a copy', async () => {
        const { stdout, text } = await lab.quorate(['snapshot', 'copies', lab.environment, '--json']);
        return stdout.includes('"scheduled"') || { not: [text, (await lab.status()).problems] };
      });
      const fetched = await lab.quorate(['snapshot', 'fetch', lab.environment, 'latest']);
      expect(fetched.exitCode, fetched.text).toBe(0);
      expect(await onMachine(`stat -c '%a %U' ${KEPT}`)).toContain('600 quorate-agent');
      engines.add(await onMachine('cat /run/quorate/engine.pid'));
    }
    expect(engines.size, 'another storage restarts nothing').toBe(1);

    change({ entry, props: { nodes: '1' } });
    await lab.deploy();
    expect(await onMachine(`test -e ${KEPT} || echo deleted`)).toContain('deleted');
  });
});
