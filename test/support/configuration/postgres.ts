import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import type { EngineClient } from '../../../src/engine/index.js';
import { freePort } from '../aws/aws-server.js';

const RELEASES = '/usr/lib/postgresql';
const PROGRAMS = (existsSync(RELEASES) ? readdirSync(RELEASES) : [])
  .map((release) => path.join(RELEASES, release, 'bin'))
  .find((dir) => existsSync(path.join(dir, 'initdb')));

/** Whether Debian's PostgreSQL is installed. */
export const HAS_POSTGRES = PROGRAMS !== undefined;
/** For the title of tests that need it. */
export const WITHOUT_POSTGRES = HAS_POSTGRES ? '' : ' (skipped: apt-get install postgresql)';

const NOBODY = 65_534;
/** The server refuses to run as root. */
const OWNER = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : {};

/** A real PostgreSQL on loopback, with the database `app`. Over TCP it wants passwords. */
export class Postgres {
  static async start(): Promise<Postgres> {
    const server = new Postgres(mkdtempSync(path.join(tmpdir(), 'postgres-')), await freePort());
    const { dir, port } = server;
    if (OWNER.uid) chownSync(dir, NOBODY, NOBODY);
    await server.#own('initdb', [
      '-D',
      'data',
      '-U',
      'postgres',
      '--no-sync',
      '--auth-local=trust',
      '--auth-host=scram-sha-256',
    ]);
    await server.#own('pg_ctl', ['start', '-D', 'data', '-l', 'log', '-o', `-h 127.0.0.1 -p ${port} -k ${dir}`]);
    await server.#own('createdb', ['-h', dir, '-p', `${port}`, '-U', 'postgres', 'app']);
    return server;
  }

  private constructor(
    private readonly dir: string,
    readonly port: number,
  ) {}

  /** Runs statements as the superuser, or as this user over TCP, and returns the rows. Throws when one fails. */
  async sql(input: string, as?: { readonly username: string; readonly password: string }): Promise<string> {
    const who = as ? ['-h', '127.0.0.1', '-U', as.username] : ['-h', this.dir, '-U', 'postgres'];
    const args = ['-XqAtw', '-v', 'ON_ERROR_STOP=1', '-p', `${this.port}`, ...who, 'app'];
    return (await execa(`${PROGRAMS}/psql`, args, { input, env: { PGPASSWORD: as?.password ?? '' } })).stdout;
  }

  /** Mounts a database secrets engine with the connection `app`, and the role `app` whose users last for `ttl`. */
  async mountAt(engine: EngineClient, mount: string, ttl: string): Promise<void> {
    await this.sql("CREATE ROLE engine LOGIN SUPERUSER PASSWORD 'first'");
    await engine.mounts.enable(mount, { type: 'database' });
    await engine.write(`${mount}/config/app`, {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${this.port}/app?sslmode=disable`,
      username: 'engine',
      password: 'first',
      allowed_roles: '*',
    });
    await engine.write(`${mount}/roles/app`, {
      db_name: 'app',
      default_ttl: ttl,
      creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
      revocation_statements: 'DROP ROLE "{{name}}"',
    });
  }

  async remove(): Promise<void> {
    await this.#own('pg_ctl', ['stop', '-D', 'data', '-m', 'immediate']);
    rmSync(this.dir, { recursive: true });
  }

  #own(program: string, args: readonly string[]) {
    return execa(`${PROGRAMS}/${program}`, args, { cwd: this.dir, env: { LC_ALL: 'C' }, ...OWNER });
  }
}
