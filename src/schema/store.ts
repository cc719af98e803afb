import * as z from 'zod';
import { objectStorage } from '../protocol/index.js';

/** The object storage that holds an environment's store, when the store is not a directory. */
export const storeBucket = objectStorage
  .omit({ thinned_by: true })
  .extend({
    /** Empty with a `service`. */
    region: z.string().default(''),
    /** Entries of earlier releases may have none and mean the bucket's root: with another default they would seem empty. */
    prefix: objectStorage.shape.prefix.default(''),
    endpoint: objectStorage.shape.endpoint.default(null),
    kms_key_id: objectStorage.shape.kms_key_id.default(null),
    credentials_file: objectStorage.shape.credentials_file.default(null),
    /** Prefix in Secrets Manager (in the same region) for custody and working keys; null: they are in the bucket, too. */
    secrets_prefix: z
      .string()
      .regex(/^([A-Za-z0-9._-]+\/)+$/, 'a prefix ends with a slash')
      .nullable()
      .default(null),
    /** Aliases of the KMS keys that sign for the two CAs; null: their keys are in the credential store. */
    signing_keys: z
      .object({ server: z.string().min(1), client: z.string().min(1) })
      .nullable()
      .default(null),
  })
  .refine(({ service, region }) => service !== undefined || region !== '', {
    path: ['region'],
    error: 'expected a region',
  })
  .refine(
    ({ service, endpoint, kms_key_id, credentials_file, secrets_prefix, signing_keys }) =>
      service === undefined ||
      (endpoint !== null && (kms_key_id ?? credentials_file ?? secrets_prefix ?? signing_keys) === null),
    'a location with a service has an endpoint, and none of the settings for AWS',
  );
export type StoreBucket = z.infer<typeof storeBucket>;
