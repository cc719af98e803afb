// Where operators share an environment's store or its Terraform state, as `cdktf.json` specifies it.
import { posix } from 'node:path';
import * as z from 'zod';
import { SshDirectory } from '../object-storage/index.js';
import { host, storeBucket } from '../schema/index.js';

const { shape } = host;

/** A directory on a server. What is left out of the login is up to each operator's SSH configuration. */
const sshLocation = z.strictObject({
  ssh: shape.address,
  user: shape.user.default(null),
  port: shape.port.default(null),
  host_key: shape.host_key.default(null),
  directory: z
    .string()
    .regex(/^\/\P{Cc}*[^/\p{Cc}]$/u, 'expected an absolute path without a slash at its end')
    .refine((path) => posix.normalize(path) === path, 'expected a path without "." and ".."'),
});
export type SshLocation = z.infer<typeof sshLocation>;

const bucketLocation = storeBucket.safeExtend({
  /** False: the storage is not asked to encrypt the objects. */
  server_side_encryption: z.boolean().optional(),
});
export type BucketLocation = z.infer<typeof bucketLocation>;

export type StoreLocation = BucketLocation | SshLocation;

/** Not a union, whose errors would not name the field. */
export const storeLocation = z.unknown().transform((given, context): StoreLocation => {
  const isSsh = typeof given === 'object' && given !== null && 'ssh' in given;
  const parsed = isSsh ? sshLocation.safeParse(given) : bucketLocation.safeParse(given);
  for (const { message, path } of parsed.error?.issues ?? []) context.addIssue({ code: 'custom', message, path });
  return parsed.data ?? z.NEVER;
});

export function isOnServer(location: StoreLocation | undefined): location is SshLocation {
  return location !== undefined && 'ssh' in location;
}

/** The location, if it is a bucket. */
export function bucketOf(location: StoreLocation | undefined): BucketLocation | undefined {
  return isOnServer(location) ? undefined : location;
}

/** The login to the server of a location. */
function hostOf({ ssh: address, user, port, host_key }: SshLocation): z.infer<typeof host> {
  return { address, user, port, host_key, identity_file: null };
}

/** Opens the directory of a location; it logs in when it is first used. */
export function directoryAt(location: SshLocation): SshDirectory {
  // No file of the project takes part in the login.
  return new SshDirectory(hostOf(location), location.directory, '/');
}

/** Equal for two locations with the same objects, whoever logs in and whatever encrypts them. */
export function objectsAt(location: StoreLocation): string {
  if (isOnServer(location)) return JSON.stringify([location.ssh, location.port, location.directory]);
  return JSON.stringify([location.endpoint, location.bucket, location.prefix]);
}
