// Turns the options of `quorate store move` into locations.
import { posix } from 'node:path';
import * as z from 'zod';
import { ownPrefix } from '../../environment/index.js';
import { cloudBucketAt, QuorateError } from '../../schema/index.js';
import { type BucketLocation, bucketOf, isOnServer, type StoreLocation, storeLocation } from '../../state/index.js';

export interface DestinationOptions {
  readonly ssh?: string;
  readonly port?: string;
  readonly hostKey?: string;
  readonly bucket?: string;
  readonly stateBucket?: string;
  readonly region?: string;
  readonly prefix?: string;
  readonly secretsPrefix?: string;
  readonly kmsKey?: string;
  readonly endpoint?: string;
  readonly credentialsFile?: string;
  readonly serverSideEncryption: boolean;
}

/** Where the store and the state go; undefined for what stays. */
interface Destinations {
  readonly store: StoreLocation | undefined;
  readonly state: StoreLocation | undefined;
}

/** The S3 backend of a synthesized stack, if it has one. */
const synthesised = z.looseObject({
  terraform: z.looseObject({
    backend: z.looseObject({ s3: z.looseObject({ bucket: z.string(), region: z.string() }).optional() }).optional(),
  }),
});

/**
 * @param present the store's location in `cdktf.json`
 * @param configuration of the synthesized stack, if there is one
 * @throws QuorateError `QRT-STORE-PLACE`
 */
export function destinationsOf(
  name: string,
  options: DestinationOptions,
  present: StoreLocation | undefined,
  configuration: unknown,
): Destinations {
  if (options.ssh !== undefined) return onServer(name, options.ssh, options);
  const staysOnServer = isOnServer(present) && options.bucket === undefined;
  const store = staysOnServer ? undefined : bucketFor(name, options, bucketOf(present), configuration);
  const { stateBucket } = options;
  if (stateBucket === undefined) return { store, state: undefined };
  const { service, secrets_prefix, signing_keys, prefix, ...settings } = bucketOf(store) ?? {
    ...{ service: undefined, secrets_prefix: null, signing_keys: null, prefix: '' },
    ...{ region: options.region, endpoint: options.endpoint, credentials_file: options.credentialsFile },
  };
  const bucket = cloudBucketAt(stateBucket) ?? { ...(service === undefined && settings), bucket: stateBucket };
  return { store, state: checked(name, { ...bucket, prefix: `quorate-state/${name}/` }) };
}

/** Two directories, so that each can have its own readers. */
function onServer(name: string, given: string, { port, hostKey }: DestinationOptions): Destinations {
  const [, user, ssh, path] = /^(?:([^:]+)@)?([^:@]+):(\/(?!\/).*)$/s.exec(given) ?? [];
  if (path === undefined) {
    throw new QuorateError(
      'QRT-STORE-PLACE',
      `--ssh is [USER@]HOST:/PATH with an absolute path, got ${JSON.stringify(given)}`,
      `For example: quorate store move ${name} --ssh ops.example.com:/srv/quorate/${name}. Nothing was moved.`,
    );
  }
  const login = { ssh, user, port: port === undefined ? null : Number(port), host_key: hostKey };
  const below = (directory: string) => checked(name, { ...login, directory: posix.join(path, directory) });
  return { store: below('store'), state: below('state') };
}

/**
 * The location to move the store to: from the options, else from `cdktf.json`, else beside the Terraform state. Keys that
 * are in a bucket always move to Secrets Manager, unless the bucket is not at Amazon. Undefined when no bucket is
 * known: an interrupted move can still be continued.
 */
function bucketFor(
  name: string,
  options: DestinationOptions,
  present: BucketLocation | undefined,
  configuration: unknown,
) {
  const own = ownPrefix(name);
  const cloud = options.bucket === undefined ? present?.service && present : cloudBucketAt(options.bucket);
  if (cloud) {
    const { kmsKey: kms_key_id, credentialsFile: credentials_file, secretsPrefix: secrets_prefix } = options;
    const forAws = { kms_key_id, credentials_file, secrets_prefix, signing_keys: present?.signing_keys };
    return checked(name, {
      prefix: own,
      ...cloud,
      ...forAws,
      ...(options.prefix !== undefined && { prefix: options.prefix }),
    });
  }
  if (options.bucket?.includes('/')) {
    throw new QuorateError(
      'QRT-STORE-PLACE',
      '--bucket is the name of a bucket on S3, gs://BUCKET, or https://ACCOUNT.blob.core.windows.net/CONTAINER',
      'Specify a directory in it with --prefix. Nothing was moved.',
    );
  }
  const here = present?.service ? undefined : present;
  const isRemote = here === undefined || (options.bucket !== undefined && options.bucket !== here.bucket);
  const isNamed = options.bucket !== undefined && options.region !== undefined;
  const { bucket, region } =
    here ?? (isNamed ? undefined : synthesised.safeParse(configuration).data?.terraform.backend?.s3) ?? {};
  if (bucket === undefined && options.bucket === undefined) return undefined;
  const endpoint = options.endpoint ?? here?.endpoint ?? null;
  return checked(name, {
    bucket: options.bucket ?? bucket,
    region: options.region ?? region,
    // An earlier entry without a prefix means the bucket's root; in another bucket there is no reason to keep to that.
    prefix: options.prefix ?? (isRemote ? own : here.prefix),
    secrets_prefix: options.secretsPrefix ?? here?.secrets_prefix ?? (endpoint === null ? own : null),
    signing_keys: here?.signing_keys ?? null,
    kms_key_id: options.kmsKey ?? here?.kms_key_id ?? null,
    endpoint,
    credentials_file: options.credentialsFile ?? here?.credentials_file ?? null,
    ...((!options.serverSideEncryption || here?.server_side_encryption === false) && { server_side_encryption: false }),
  });
}

function checked(name: string, location: object): StoreLocation {
  const asked = storeLocation.safeParse(location);
  if (asked.success) return asked.data;
  throw new QuorateError(
    'QRT-STORE-PLACE',
    `the location of the store is invalid:\n${z.prettifyError(asked.error)}`,
    `For example: quorate store move ${name} --bucket acme-quorate --region eu-west-1, or --ssh ops.example.com:/srv/quorate/${name}. Nothing was moved.`,
  );
}
