import { openSecrets, type Secrets, type SecretsLocation } from '../cloud-clients/aws/index.js';
import {
  assertStoreKey,
  assertStorePrefix,
  type EnvironmentStore,
  isStorePrefix,
  type ListOptions,
  type PutCondition,
  StoreConflict,
  type StoredValue,
} from './environment-store.js';
import { isStoreKey } from './store-keys.js';

/** A byte before every value, because a secret cannot be empty. */
const FIRST = 1;

/**
 * The environment store in Secrets Manager: each key is a secret, encrypted with a KMS key, and AWS records who reads
 * it. A value has 64 KiB at most. The service is not made for writes every few seconds, so the lock is kept elsewhere.
 */
export class SecretsStore implements EnvironmentStore {
  readonly location: string;
  private opened: Promise<Secrets> | undefined;

  /** @param prefix of the names of all secrets, with a slash at its end */
  constructor(
    private readonly config: SecretsLocation,
    private readonly prefix: string,
  ) {
    this.location = `secretsmanager://${config.region}/${prefix}`;
  }

  async get(key: string): Promise<StoredValue | undefined> {
    const found = await (await this.secrets()).read(this.nameOf(key));
    return found && { body: found.body.subarray(1), etag: found.version };
  }

  async put(key: string, body: Uint8Array, condition?: PutCondition): Promise<string> {
    const [name, secrets] = [this.nameOf(key), await this.secrets()];
    const value = Buffer.concat([Buffer.from([FIRST]), body]);
    const version = await this.write(secrets, name, value, condition);
    if (version !== undefined) return version;
    throw new StoreConflict(this.location, key, condition ?? { absent: true });
  }

  async delete(key: string): Promise<void> {
    await (await this.secrets()).remove(this.nameOf(key));
  }

  /** Deletes each secret with all its versions, and without a period in which it could be restored. */
  async erase(keyOrPrefix: string): Promise<void> {
    const keys = isStorePrefix(keyOrPrefix) ? (await this.list(keyOrPrefix)).filter(isStoreKey) : [keyOrPrefix];
    for (const key of keys) await this.delete(key);
  }

  /**
   * The service keeps the previous value under a label, and deletes versions without one by itself. So the current value
   * becomes the previous one as well.
   */
  async forgetEarlier(key: string): Promise<void> {
    const [name, secrets] = [this.nameOf(key), await this.secrets()];
    const present = await secrets.read(name);
    if (present) await secrets.replaceVersion(name, present.body, present.version);
  }

  /** The service may take five minutes to list a new secret. That is why `SplitStore` keeps the names itself. */
  async list(prefix: string, { after = '' }: ListOptions = {}): Promise<string[]> {
    assertStorePrefix(prefix);
    const names = await (await this.secrets()).list(`${this.prefix}${prefix}`);
    return names
      .map((name) => name.slice(this.prefix.length))
      .filter((key) => key > after)
      .sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
  }

  private async write(secrets: Secrets, name: string, value: Uint8Array, condition: PutCondition | undefined) {
    if (condition === undefined) return (await secrets.replace(name, value)) ?? (await secrets.create(name, value));
    if ('absent' in condition) return await secrets.create(name, value);
    return await secrets.replaceVersion(name, value, condition.etag);
  }

  private nameOf(key: string): string {
    assertStoreKey(key);
    return `${this.prefix}${key}`;
  }

  private secrets(): Promise<Secrets> {
    this.opened ??= openSecrets(this.config);
    return this.opened;
  }
}
