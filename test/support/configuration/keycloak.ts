import { randomInt, randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { selfSigned } from '../../../src/custody/index.js';

/** Keycloak's directory: `npm run test:long` installs it. */
export const KEYCLOAK = process.env['QUORATE_TEST_KEYCLOAK'] ?? '';

/**
 * Starts Keycloak on a loopback address, with the client `vault`.
 *
 * @param people the group of each, by user name
 */
export async function startKeycloak(people: Record<string, string>, redirectUris: readonly string[]) {
  const dir = mkdtempSync(path.join(tmpdir(), 'keycloak-'));
  const host = `127.63.${randomInt(256)}.${randomInt(1, 255)}`;
  const { certificate: ca, key } = await selfSigned('keycloak', host, 3_600_000);
  const [secret, password] = [randomUUID(), randomUUID()];
  const groupsClaim = {
    name: 'groups',
    protocol: 'openid-connect',
    protocolMapper: 'oidc-group-membership-mapper',
    config: { 'claim.name': 'groups', 'full.path': 'false', 'id.token.claim': 'true' },
  };
  const realm = {
    realm: 'team',
    enabled: true,
    groups: [...new Set(Object.values(people))].map((name) => ({ name })),
    clients: [{ clientId: 'vault', secret, redirectUris, protocolMappers: [groupsClaim] }],
    users: Object.entries(people).map(([username, group]) => ({
      ...{ username, firstName: username, lastName: 'Example', email: `${username}@example.com` },
      ...{ enabled: true, groups: [group], credentials: [{ type: 'password', value: password }] },
    })),
  };
  for (const [name, text] of Object.entries({ 'cert.pem': ca, 'key.pem': key, 'realm.json': JSON.stringify(realm) }))
    writeFileSync(path.join(dir, name), text);
  const args = [
    ...['start', '--db=dev-file', `--db-url=jdbc:h2:file:${dir}/data;NON_KEYWORDS=VALUE`, '--cache=local'],
    ...[`--http-host=${host}`, `--hostname=${host}`],
    ...[`--https-certificate-file=${dir}/cert.pem`, `--https-certificate-key-file=${dir}/key.pem`],
  ];
  const imported = `-Dkeycloak.migration.action=import -Dkeycloak.migration.provider=singleFile -Dkeycloak.migration.file=${dir}/realm.json`;
  const env = { JAVA_OPTS_APPEND: `-XX:TieredStopAtLevel=1 ${imported}` };
  const server = execa(path.join(KEYCLOAK, 'bin/kc.sh'), args, { env, all: true, reject: false, timeout: 3_600_000 });
  await new Promise<void>((resolve, reject) => {
    server.all.on('data', (text) => String(text).includes('Listening on') && resolve());
    void server.then(({ all }) => reject(new Error(`Keycloak has ended:\n${all}`)));
  });
  const stop = async () => {
    server.kill();
    await server;
    rmSync(dir, { recursive: true });
  };
  return { issuer: `https://${host}:8443/realms/team`, ca, secret, password, stop };
}
