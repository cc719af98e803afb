// The OpenID provider of the long tests, from Maven Central.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

const VERSION = '26.4.7';

/** Installs Keycloak into the cache, if Maven is installed, and returns its directory; otherwise undefined. */
export async function installKeycloak(env = process.env) {
  const cache = join(env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'quorate');
  const name = `keycloak-${VERSION}`;
  const dir = join(cache, name);
  if (!existsSync(dir) && spawnSync('mvn', ['--version']).status === 0) {
    mkdirSync(cache, { recursive: true });
    const draft = mkdtempSync(`${dir}.draft-`);
    const args = [
      ...['--batch-mode', '--quiet', 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:unpack'],
      `-Dartifact=org.keycloak:keycloak-quarkus-dist:${VERSION}:tar.gz`,
      `-DoutputDirectory=${draft}`,
    ];
    if (spawnSync('mvn', args, { cwd: draft, stdio: 'inherit' }).status === 0) renameSync(join(draft, name), dir);
    rmSync(draft, { recursive: true });
  }
  return existsSync(dir) ? dir : undefined;
}
