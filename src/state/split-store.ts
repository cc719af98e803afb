import type { EnvironmentStore, ListOptions, PutCondition, StoredValue } from './environment-store.js';
import { isSecret, isStoreKey, SECRET_NAMES as NAMES } from './store-keys.js';

/**
 * Two stores as one: the first holds the secrets, the second everything else. The second also keeps the names of the
 * secrets, because it lists every new key at once.
 */
export class SplitStore implements EnvironmentStore {
  readonly location: string;
  private readonly named = new Set<string>();

  constructor(
    private readonly secrets: EnvironmentStore,
    private readonly others: EnvironmentStore,
  ) {
    this.location = `${others.location} and ${secrets.location}`;
  }

  get(key: string): Promise<StoredValue | undefined> {
    return this.of(key).get(key);
  }

  async put(key: string, body: Uint8Array, condition?: PutCondition): Promise<string> {
    if (!isSecret(key)) return await this.others.put(key, body, condition);
    // The name comes first: a name without a secret is harmless, but a secret without its name would be overlooked.
    if (!this.named.has(key)) await this.others.put(`${NAMES}${key}`, new Uint8Array());
    this.named.add(key);
    return await this.secrets.put(key, body, condition);
  }

  async delete(key: string): Promise<void> {
    await this.of(key).delete(key);
    if (isSecret(key)) await this.forget(key);
  }

  async erase(keyOrPrefix: string): Promise<void> {
    const isPrefix = /(^|\/)$/.test(keyOrPrefix);
    const secrets = isPrefix
      ? (await this.secretsBelow(keyOrPrefix)).filter(isStoreKey)
      : [keyOrPrefix].filter(isSecret);
    for (const key of secrets) {
      await this.secrets.erase(key);
      await this.forget(key);
    }
    if (!isSecret(keyOrPrefix)) await this.others.erase(keyOrPrefix);
  }

  forgetEarlier(key: string): Promise<void> {
    return this.of(key).forgetEarlier(key);
  }

  async list(prefix: string, { after = '' }: ListOptions = {}): Promise<string[]> {
    const options = { after };
    const others = isSecret(prefix) ? [] : await this.others.list(prefix, options);
    const secrets = await this.secretsBelow(prefix);
    return [
      ...others.filter((key) => !key.startsWith(NAMES) && !isSecret(key)),
      ...secrets.filter((key) => key > after),
    ].sort(byBytes);
  }

  /**
   * The secrets that either store lists: a secrets store may take minutes to list a new one, and those of earlier
   * releases have no names in the second store.
   */
  private async secretsBelow(prefix: string): Promise<string[]> {
    if (prefix !== '' && !isSecret(prefix)) return [];
    const named = (await this.others.list(`${NAMES}${prefix}`)).map((key) => key.slice(NAMES.length));
    return [...new Set([...named, ...(await this.secrets.list(prefix))])];
  }

  private async forget(key: string): Promise<void> {
    await this.others.delete(`${NAMES}${key}`);
    this.named.delete(key);
  }

  private of(key: string): EnvironmentStore {
    return isSecret(key) ? this.secrets : this.others;
  }
}

function byBytes(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}
