import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished } from 'vitest';
import { freePort } from '../aws/aws-server.js';

export const HAS_ACME = ['pebble', 'lego'].every((name) => existsSync(`/usr/bin/${name}`));

/**
 * Runs Let's Encrypt's test server on loopback during the test, with a DNS server that leads its challenges there too.
 * Writes `root.pem`, and `sign.sh`, which asks it with lego. Returns the root.
 */
export async function startAcme(dir: string, validitySeconds: number): Promise<string> {
  mkdirSync(dir);
  const local = async () => `127.0.0.1:${await freePort()}`;
  const [acme, management, dns, control, httpPort] = await Promise.all([
    local(),
    local(),
    local(),
    local(),
    freePort(),
  ]);
  const run = execa({ cwd: dir });
  await run`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=acme -addext subjectAltName=IP:127.0.0.1 -keyout api.key -out api.crt`;
  const pebble = {
    ...{ listenAddress: acme, managementListenAddress: management, httpPort, tlsPort: httpPort },
    ...{ certificate: 'api.crt', privateKey: 'api.key', certificateValidityPeriod: validitySeconds },
  };
  writeFileSync(join(dir, 'pebble.json'), JSON.stringify({ pebble }));
  const start = run({ reject: false, stdio: 'ignore', timeout: 3_600_000, env: { PEBBLE_VA_NOSLEEP: '1' } });
  const servers = [
    start`pebble-challtestsrv -dns01 ${dns} -management ${control} -defaultIPv6= -http01= -https01= -tlsalpn01=`,
    start`pebble -config pebble.json -dnsserver ${dns}`,
  ];
  onTestFinished(() => {
    for (const server of servers) server.kill();
  });
  await expect
    .poll(() => run`curl -fsS --noproxy * --cacert api.crt -o root.pem https://${management}/roots/0`)
    .toBeDefined();
  const script = `#!/bin/sh -e
cd "$(dirname "$0")"
cat > request.pem
LEGO_CA_CERTIFICATES=api.crt lego --server https://${acme}/dir --accept-tos --email ops@example.com \\
  --http --http.port 127.0.0.1:${httpPort} --csr request.pem run >&2
cat .lego/certificates/vault.example.com.crt
`;
  writeFileSync(join(dir, 'sign.sh'), script, { mode: 0o755 });
  return readFileSync(join(dir, 'root.pem'), 'utf8');
}
