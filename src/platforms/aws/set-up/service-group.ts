// The service on AWS: an Auto Scaling group of one machine, which installs itself from a bucket (decision 088).
import { createWriteStream } from 'node:fs';
import { mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { openEc2 } from '../../../cloud-clients/aws/index.js';
import { mapLimited, sha256Of, waitUntil } from '../../../lib/index.js';
import { type Bucket, openBucket } from '../../../object-storage/index.js';
import {
  AS_SERVICE,
  endOfLog,
  MACHINE_PROGRAM,
  MACHINE_USERS,
  SERVICE_FILES,
  SERVICE_HOME,
  SERVICE_MANIFEST,
  type ServiceManifest,
  serviceManifest,
  sizeIn,
} from '../../../schema/index.js';
import type { CloudPlacement, CloudService, ServiceFile, ServicePackage, SetUpContext } from '../../platform.js';
import { SERVICE_TMPDIR, serviceUnit } from '../../service-unit.js';
import { SERVICE_TAG } from '../permissions/service.js';

const ATTEMPTS = 4;
const UPLOADS_AT_ONCE = 4;
const ENDED_MS = 300_000;
const LOG_LINES = 20;

export class ServiceGroup implements CloudService {
  readonly #bucket: Bucket;

  constructor(
    private readonly context: SetUpContext,
    private readonly placement: CloudPlacement,
  ) {
    const { bucket, region } = placement;
    this.#bucket = openBucket({ bucket, region, endpoint: null, credentials_file: null }, ATTEMPTS);
  }

  async publishedDigest(): Promise<string | undefined> {
    try {
      const { body } = await this.#bucket.get(SERVICE_MANIFEST);
      return serviceManifest.safeParse(await json(body)).data?.digest ?? '';
    } catch (error) {
      if (this.#bucket.refusalOf(error) === 'no-object') return undefined;
      throw error;
    }
  }

  async publish({ digest, args, files, settings }: ServicePackage): Promise<void> {
    const bucket = this.#bucket;
    const wasPublished = (await this.publishedDigest()) !== undefined;
    const wanted = new Map(files.map((file) => [SERVICE_FILES + file.sha256, file]));
    const present = new Set(await bucket.list(SERVICE_FILES));
    const missing = [...wanted].filter(([key]) => !present.has(key));
    const bytes = missing.reduce((sum, [, file]) => sum + file.bytes, 0);
    if (bytes > 0)
      this.context.progress(`uploading the service's programs (${sizeIn(bytes, 'MB')} before compression)`);
    await mapLimited(missing, ([key, file]) => this.#upload(key, file), UPLOADS_AT_ONCE);
    const manifest: ServiceManifest = {
      digest,
      unit: this.#unit(args),
      files: files.map(({ name, mode, sha256 }) => ({ name, mode, sha256 })),
      settings,
    };
    await bucket.put(SERVICE_MANIFEST, Buffer.from(JSON.stringify(manifest)));
    // The first machine is waiting for the manifest.
    if (wasPublished) await this.#replaceMachine();
    await mapLimited(
      [...present].filter((key) => !wanted.has(key)),
      (key) => bucket.delete(key),
      UPLOADS_AT_ONCE,
    );
  }

  async log(): Promise<string> {
    const { ec2, instances } = await this.#running();
    const [instance] = instances;
    if (!instance) return 'Its Auto Scaling group has no running instance: see the activity of that group.';
    return `The console of ${instance.id} ends with:\n${endOfLog(await ec2.consoleOutput(instance.id), LOG_LINES)}`;
  }

  async #upload(key: string, { open }: ServiceFile): Promise<void> {
    const dir = await mkdtemp(join(tmpdir(), 'quorate-service-'));
    try {
      const path = join(dir, 'file.gz');
      await pipeline(open(), createGzip({ level: 1 }), createWriteStream(path), { signal: this.context.signal });
      await this.#bucket.upload(key, { path, size: (await stat(path)).size, sha256: await sha256Of(path) });
    } finally {
      await rm(dir, { recursive: true, force: true });
    }
  }

  /** The group then launches another from its newest launch template. */
  async #replaceMachine(): Promise<void> {
    const { ec2, instances } = await this.#running();
    for (const { id } of instances) {
      this.context.progress(`replacing the service's machine ${id}`);
      await ec2.terminate(id);
      const hasEnded = async () => ['terminated', undefined].includes((await ec2.instance(id))?.state) || undefined;
      await waitUntil(hasEnded, { deadlineMs: ENDED_MS, intervalMs: 2_000, signal: this.context.signal });
    }
  }

  async #running() {
    const ec2 = await openEc2({ region: this.placement.region });
    const tagged = await ec2.instancesTagged({ [SERVICE_TAG]: this.context.environment.name });
    return { ec2, instances: tagged.filter(({ state }) => state === 'running' || state === 'pending') };
  }

  /** Nobody can log in to the machine, so the log also goes to its console. */
  #unit(args: readonly string[]): string {
    const command = [`${MACHINE_PROGRAM}/bin/node`, `${SERVICE_HOME}/quorate/dist/quorate/main.mjs`, ...args];
    return serviceUnit(this.context.environment.name, command, {
      user: MACHINE_USERS.agent,
      dir: SERVICE_HOME,
      variables: {
        HOME: SERVICE_HOME,
        PATH: `${SERVICE_HOME}/bin:${MACHINE_PROGRAM}/bin:/usr/sbin:/usr/bin:/sbin:/bin`,
        AWS_REGION: this.placement.region,
        TERRAFORM_BINARY_NAME: 'tofu',
        TMPDIR: SERVICE_TMPDIR,
        [AS_SERVICE]: '1',
      },
      restrictions: ['NoNewPrivileges=yes', 'PrivateTmp=yes', 'LimitCORE=0', 'StandardOutput=journal+console'],
    });
  }
}
