import { randomBytes, randomInt } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import type { EngineClient } from '../../../src/engine/index.js';
import { until } from '../until.js';

const SLAPD = '/usr/sbin/slapd';
export const HAS_SLAPD = existsSync(SLAPD);
export const WHERE = HAS_SLAPD ? 'with OpenLDAP' : 'skipped: no slapd (apt-get install slapd)';

const SUFFIX = 'dc=example,dc=test';
const LIFETIME_MS = 3_600_000;

/** Debian's OpenLDAP on a loopback address, with one user. */
export class Directory {
  private constructor(
    private readonly url: string,
    private readonly password: string,
    readonly stop: () => Promise<void>,
  ) {}

  static async start(): Promise<Directory> {
    const dir = mkdtempSync(path.join(tmpdir(), 'directory-'));
    const password = randomBytes(12).toString('hex');
    const configuration = path.join(dir, 'slapd.conf');
    mkdirSync(path.join(dir, 'data'));
    const lines = [
      ...['core', 'cosine'].map((schema) => `include /etc/ldap/schema/${schema}.schema`),
      'modulepath /usr/lib/ldap',
      'moduleload back_mdb',
      'database mdb',
      `suffix "${SUFFIX}"`,
      `directory ${path.join(dir, 'data')}`,
    ];
    writeFileSync(configuration, `${lines.join('\n')}\n`);
    const entries = [
      `dn: ${SUFFIX}\nobjectClass: domain\ndc: example\n`,
      `dn: uid=reader,${SUFFIX}\nobjectClass: account\nobjectClass: simpleSecurityObject\nuid: reader\nuserPassword: ${password}\n`,
    ];
    await execa(SLAPD, ['-T', 'add', '-f', configuration], { input: entries.join('\n') });
    const url = `ldap://127.97.${randomInt(256)}.${randomInt(1, 255)}:3890`;
    const server = execa(SLAPD, ['-f', configuration, '-h', url, '-d', '0'], { reject: false, timeout: LIFETIME_MS });
    return new Directory(url, password, async () => {
      server.kill();
      await server;
      rmSync(dir, { recursive: true, force: true });
    });
  }

  /** Lets the user log in at this auth method, for the policy `readers`. */
  async connect(admin: EngineClient, mount: string): Promise<void> {
    await admin.write(`auth/${mount}/config`, { url: this.url, userdn: SUFFIX, userattr: 'uid' });
    await admin.write(`auth/${mount}/users/reader`, { policies: 'readers' });
    await until('the directory answers', () => this.login(admin, mount).catch((error: unknown) => ({ not: error })));
  }

  /** The policies of the user's login. */
  async login(engine: EngineClient, mount: string, password = this.password): Promise<unknown> {
    const { auth } = await engine.withToken(() => undefined).write(`auth/${mount}/login/reader`, { password });
    return auth?.['policies'];
  }
}
