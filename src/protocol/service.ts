// What a deploy leaves in a bucket for the service's machine, which installs itself (decision 088).
import * as z from 'zod';
import { companyNetwork } from './company-network.js';

/** The service's programs, and the directory of its project. */
export const SERVICE_HOME = '/var/lib/quorate-service';
/** A machine that has this unit runs no agent. */
export const SERVICE_UNIT_FILE = '/etc/systemd/system/quorate-service.service';

/** The user data of the service's machine. */
export const serviceSeed = companyNetwork.extend({
  role: z.literal('service'),
  region: z.string(),
  bucket: z.string(),
});
export type ServiceSeed = z.infer<typeof serviceSeed>;

export const SERVICE_MANIFEST = 'service/manifest.json';
/** Below this prefix, each file is compressed with gzip, and named by the SHA-256 of its content. */
export const SERVICE_FILES = 'service/files/';

const relativePath = z.string().refine((name) => name.split('/').every((part) => part !== '' && part !== '..'));

/** Nothing in it is secret. */
export const serviceManifest = z.object({
  /** Changes whenever the service has to be installed again. */
  digest: z.string(),
  unit: z.string(),
  files: z.array(z.object({ name: relativePath, mode: z.number(), sha256: z.string() })),
  settings: z.record(relativePath, z.string()),
});
export type ServiceManifest = z.infer<typeof serviceManifest>;
