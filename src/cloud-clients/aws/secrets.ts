/** The current value of a secret. */
export interface SecretValue {
  readonly body: Uint8Array;
  /** Identifies this value; no other one has the same version. */
  readonly version: string;
}

/**
 * Secrets Manager in one region. Methods throw QuorateError `QRT-AWS`. The service has no conditional writes. They are
 * made with its labels: a new value becomes the current one only if the label `AWSCURRENT` is still on the version that
 * was read.
 */
export interface Secrets {
  read(name: string): Promise<SecretValue | undefined>;
  /** Returns the version; undefined when there is already a secret of that name. */
  create(name: string, body: Uint8Array): Promise<string | undefined>;
  /** Writes without a condition. Returns the version; undefined when there is no such secret. */
  replace(name: string, body: Uint8Array): Promise<string | undefined>;
  /** Writes if `version` is still the current one. Returns the new version, otherwise undefined. */
  replaceVersion(name: string, body: Uint8Array, version: string): Promise<string | undefined>;
  /** Deletes the secret at once; it cannot be restored. */
  remove(name: string): Promise<void>;
  /** Names that begin with this prefix. */
  list(prefix: string): Promise<string[]>;
}

/** Where secrets are kept, and the KMS key that encrypts them (null: the account's default key for secrets). */
export interface SecretsLocation {
  readonly region: string;
  readonly endpoint?: string | undefined;
  readonly kmsKeyId: string | null;
}
