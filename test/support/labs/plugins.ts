import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import path from 'node:path';
import { cacheDirectory } from '../../../src/lib/cache-directory.js';
import { go } from '../agent/go.js';

/** Has the checksums of every module. OpenBao's plugins are forks of these, and it speaks the same protocol. */
const MODULE = 'vault-1.21.1';
const PACKAGES = {
  ldap: 'builtin/credential/ldap/cmd/ldap',
  totp: 'builtin/logical/totp/cmd/totp',
  postgresql: 'plugins/database/postgresql/postgresql-database-plugin',
};

/**
 * One of Vault's own plugins as a program, built once. It reports no version.
 *
 * @param build another text gives a program with another checksum, as the next release has
 */
export async function realPlugin(name: keyof typeof PACKAGES, build = '1'): Promise<{ path: string; sha256: string }> {
  const file = path.join(cacheDirectory(), `${MODULE}-plugin-${name}-${build}`);
  if (!existsSync(file)) {
    mkdirSync(path.dirname(file), { recursive: true });
    const draft = `${file}.draft-${process.pid}`;
    const flags = ['-mod=readonly', '-tags', 'minimal', '-trimpath', '-ldflags', `-s -w -buildid=${build}`];
    const source = `github.com/hashicorp/vault/${PACKAGES[name]}`;
    await go(path.resolve('engines', MODULE), 'build', ...flags, '-o', draft, source);
    renameSync(draft, file);
  }
  return { path: file, sha256: createHash('sha256').update(readFileSync(file)).digest('hex') };
}
