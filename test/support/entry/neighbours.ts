import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import path from 'node:path';
import { pipeline } from 'node:stream';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import { startAws } from '../aws/aws-server.js';
import { Sshd } from '../channel/sshd.js';
import { temporaryDir } from '../state/temporary-dir.js';
import { LEASES } from '../stock/network.js';
import type { Rig } from '../stock/rig.js';

const GUIDE = new URL('../../../docs/guides/client-endpoint.md', import.meta.url);

/** Servers with one address each, and the files with which HAProxy also serves them in HTTP mode. */
interface OnServers {
  readonly servers: readonly string[];
  readonly pair: { readonly cert: string; readonly key: string };
  readonly ca: string;
}

/**
 * Runs HAProxy on `rig.operator` until the test ends, configured as the guide says but for the addresses and paths.
 *
 * @param onServers @default six machines, in TCP mode
 */
export async function startHaproxy(rig: Rig, onServers?: OnServers): Promise<void> {
  const dir = await temporaryDir();
  const sections = [...readFileSync(GUIDE, 'utf8').matchAll(/```haproxy\n([^`]+)```/g)].map(([, text]) => text);
  const leases = Array.from({ length: 6 }, (_, index) => rig.gateway.replace(/\d+$/, String(LEASES.first + index)));
  const configuration = (onServers ? sections : sections.slice(0, 1))
    .join('\n')
    .replaceAll('bind :', `bind ${rig.operator}:`)
    .replaceAll('/etc/haproxy', dir)
    .replaceAll(/^( +server node(\d)\S* )10\.0\.0\.\d+(.*\n)/gm, (_, start, number, end) => {
      const address = (onServers?.servers ?? leases)[number - 1];
      return address ? `${start}${address}${end}` : '';
    });
  const file = path.join(dir, 'haproxy.cfg');
  writeFileSync(file, configuration);
  if (onServers) {
    writeFileSync(path.join(dir, 'vault.pem'), `${onServers.pair.cert}\n${onServers.pair.key}`);
    writeFileSync(path.join(dir, 'vault-ca.pem'), onServers.ca);
  }
  await execa('haproxy', ['-c', '-f', file]);
  const haproxy = execa('haproxy', ['-db', '-f', file], { reject: false });
  onTestFinished(async () => {
    haproxy.kill();
    await haproxy;
  });
}

/** Runs a server of SFTP and one of S3 that the machines reach, until the test ends. */
export async function startStorages({ operator: host }: Rig) {
  const [sshd, folder, aws] = await Promise.all([Sshd.start(), temporaryDir(), startAws()]);
  onTestFinished(() => aws.stop());
  await fetch(`${aws.url}/snapshots`, { method: 'PUT' });
  const { port = 22, user, hostKey, privateKey } = sshd.target;
  const endpoint = `http://${host}:${await relayed(host, Number(new URL(aws.url).port))}`;
  return [
    {
      credentials: '[default]\naws_access_key_id = tests\naws_secret_access_key = of-no-use-elsewhere\n',
      location: { endpoint, bucket: 'snapshots', region: 'us-east-1', credentialsId: 's3' },
    },
    {
      credentials: privateKey,
      location: { host, port: await relayed(host, port), user, folder, hostKey, credentialsId: 'nas' },
    },
  ];
}

/** Lets machines reach a server on loopback at this address. @returns the port there */
async function relayed(address: string, port: number): Promise<number> {
  const relay = createServer((client) => pipeline(client, connect(port, '127.0.0.1'), client, () => client.destroy()));
  onTestFinished(() => void relay.close());
  await once(relay.listen(0, address), 'listening');
  return (relay.address() as AddressInfo).port;
}
