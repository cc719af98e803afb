// MinIO and SeaweedFS on loopback. They are test programs from conda-forge, and no dependencies of Quorate.
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import { afterAll, beforeAll, onTestFinished, vi } from 'vitest';
// @ts-expect-error -- scripts run before anything is installed, so they are plain JavaScript without types
import { fromCondaForge } from '../../../scripts/setup/conda-forge.mjs';
import { storeBucket } from '../../../src/schema/index.js';
import { BucketStore } from '../../../src/state/index.js';
import { freePort } from '../aws/aws-server.js';
import { type Handler, Trouble } from '../aws/trouble.js';
import { until } from '../until.js';
import { administratorOf } from './backup-bucket.js';

export const HAS_MICROMAMBA = execaSync('micromamba', ['--version'], { reject: false }).exitCode === 0;

const PACKAGES = {
  minio: ['minio-server', '2025.01.20.14.49.07'],
  mc: ['minio-client', '2025.08.13.08.35.41'],
  weed: ['seaweedfs', '4.18'],
} as const;
const SECRET = 'of-no-use-elsewhere';
const LIFETIME_MS = 20 * 60_000;

/** The credentials file of a user. `tests` is the administrator. */
export function credentialsOf(user: string): string {
  return `[default]\naws_access_key_id = ${user}\naws_secret_access_key = ${SECRET}\n`;
}

export interface S3Server {
  readonly url: string;
  /** Creates a user who has only this policy, and returns their credentials file. */
  userWith(policy: object): Promise<string>;
}

/** Creates an empty bucket, and returns its name. */
export async function newBucket({ url }: Pick<S3Server, 'url'>, { isVersioned = false } = {}): Promise<string> {
  const [s3, Bucket] = [administratorOf(url), randomUUID()];
  onTestFinished(() => s3.destroy());
  await s3.createBucket({ Bucket });
  if (isVersioned) await s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } });
  return Bucket;
}

/** The store in a bucket, with the administrator's key. */
export function storeAt(
  endpoint: string,
  bucket: string,
  { encrypts = false, region = 'us-east-1' } = {},
): BucketStore {
  const location = storeBucket.parse({ bucket, region, endpoint });
  return new BucketStore({ ...location, ...(!encrypts && { server_side_encryption: false }) });
}

/** Puts a handler in front of a server during the calling test, and returns its URL. */
export async function through(handler: Handler, { url }: Pick<S3Server, 'url'>): Promise<string> {
  const proxy = new Trouble(url, handler);
  onTestFinished(() => proxy.close());
  return await proxy.listen();
}

/** Runs MinIO on one disk and without a KMS during the calling suite. */
export function withMinio(): S3Server {
  return withServer(async ({ dir, port, run }) => {
    const [minio, mc] = [await installed('minio'), await installed('mc')];
    const env = {
      MINIO_ROOT_USER: 'tests',
      MINIO_ROOT_PASSWORD: SECRET,
      MINIO_SITE_REGION: 'us-east-1',
      MINIO_BROWSER: 'off',
      MINIO_UPDATE: 'off',
      MC_HOST_here: `http://tests:${SECRET}@127.0.0.1:${port}`,
    };
    return {
      daemon: run({ env, reject: false })`${minio} server --address 127.0.0.1:${port} ${join(dir, 'data')}`,
      addUser: async (name, policyFile) => {
        await run({ env })`${mc} admin user add here ${name} ${SECRET}`;
        await run({ env })`${mc} admin policy create here ${name} ${policyFile}`;
        await run({ env })`${mc} admin policy attach here ${name} --user ${name}`;
      },
    };
  });
}

/** Runs SeaweedFS with its master, volume server, filer and S3 gateway in one process during the calling suite. */
export function withSeaweed(): S3Server {
  return withServer(async ({ dir, port, run }) => {
    const weed = await installed('weed');
    const ports = new Map([['s3.port', port]]);
    for (const part of ['master', 'volume', 'filer']) ports.set(`${part}.port`, await freePort());
    for (const name of [...ports.keys()]) ports.set(`${name}.grpc`, await freePort());
    const flags = [
      ...['-ip=127.0.0.1', `-dir=${dir}`, '-master.peers=none', '-master.telemetry=false'],
      // Every bucket gets volumes of its own.
      ...['-volume.max=2000', '-master.volumeSizeLimitMB=64', '-volume.minFreeSpace=0'],
      ...['-s3', '-s3.port.iceberg=0', `-s3.localSocket=${dir}/s3.sock`, `-filer.localSocket=${dir}/filer.sock`],
      ...Array.from(ports, ([name, value]) => `-${name}=${value}`),
    ];
    const env = { AWS_ACCESS_KEY_ID: 'tests', AWS_SECRET_ACCESS_KEY: SECRET };
    const master = `127.0.0.1:${ports.get('master.port')}.${ports.get('master.port.grpc')}`;
    return {
      daemon: run({ env, reject: false })`${weed} server ${flags}`,
      addUser: async (name, policyFile) => {
        const input = [
          `s3.policy -put -name ${name} -file ${policyFile}`,
          `s3.configure -user ${name} -access_key ${name} -secret_key ${SECRET} -policies ${name} -apply`,
        ].join('\n');
        await run({ input })`${weed} shell -master ${master}`;
      },
    };
  });
}

async function installed(program: keyof typeof PACKAGES): Promise<string> {
  const [name, version] = PACKAGES[program];
  const dir: string | undefined = await fromCondaForge(name, version, `bin/${program}`);
  if (dir === undefined) throw new Error(`${name} ${version} could not be installed from conda-forge`);
  return join(dir, 'bin', program);
}

interface Started {
  readonly daemon: Promise<unknown>;
  addUser(name: string, policyFile: string): Promise<void>;
}

function withServer(start: (at: { dir: string; port: number; run: typeof execa }) => Promise<Started>): S3Server {
  const stop = new AbortController();
  let [url, dir] = ['', ''];
  let started: Started | undefined;
  beforeAll(async () => {
    const port = await freePort();
    [url, dir] = [`http://127.0.0.1:${port}`, await mkdtemp(join(tmpdir(), 's3-'))];
    const limits = { timeout: LIFETIME_MS, cancelSignal: stop.signal, killSignal: 'SIGKILL' } as const;
    const run = execa({ cwd: dir, extendEnv: false, env: { HOME: dir, PATH: '/usr/bin:/bin' }, ...limits });
    started = await start({ dir, port, run: run as typeof execa });
    await until('the server stores an object', () => storesObject(url), 120_000);
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'tests').stubEnv('AWS_SECRET_ACCESS_KEY', SECRET);
  }, 600_000);
  afterAll(async () => {
    vi.unstubAllEnvs();
    stop.abort();
    await started?.daemon;
    if (dir) await rm(dir, { recursive: true, force: true });
  });
  return {
    get url() {
      return url;
    },
    async userWith(policy) {
      const name = randomUUID().slice(0, 8);
      await writeFile(join(dir, `${name}.json`), JSON.stringify(policy));
      await started?.addUser(name, join(dir, `${name}.json`));
      return credentialsOf(name);
    },
  };
}

async function storesObject(url: string) {
  const [s3, Bucket] = [administratorOf(url), randomUUID()];
  try {
    await s3.createBucket({ Bucket });
    return await s3.putObject({ Bucket, Key: 'ready', Body: 'ready' });
  } catch (error) {
    return { not: error };
  } finally {
    s3.destroy();
  }
}
