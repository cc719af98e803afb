// An installation's configuration as one list: its files, overridden by its environment and its flags.
import type { HclItem } from '../../../engine/index.js';
import { type EngineProcess, variableOf } from './process.js';

/** An attribute, with the names and labels of the blocks around it. Its value may be a secret. */
export interface Setting {
  readonly path: readonly string[];
  readonly value: string | readonly string[];
}

/** Variables that override an attribute. */
export const OVERRIDES: Readonly<Record<string, string>> = {
  VAULT_REDIRECT_ADDR: 'api_addr',
  VAULT_API_ADDR: 'api_addr',
  VAULT_CLUSTER_ADDR: 'cluster_addr',
  VAULT_UI: 'ui',
  VAULT_LOG_LEVEL: 'log_level',
  VAULT_LOG_FORMAT: 'log_format',
  VAULT_RAFT_PATH: 'storage.raft.path',
  VAULT_RAFT_NODE_ID: 'storage.raft.node_id',
};

export const isTrue = (value: string | undefined) => /^(1|t|true)$/i.test(value ?? '');
export const isLoopback = (address: string) => /^(127\.|localhost\b|\[?::1\b)/.test(address);

/** A listener other than the one for clients. */
export interface OtherListener {
  /** `tcp` or `unix`. */
  readonly type: string;
  readonly address: string;
  readonly port: number;
  /** By their path below the listener. */
  readonly attributes: Readonly<Record<string, string>>;
}

const DEFAULT_ADDRESS = '127.0.0.1:8200';

/** What an engine runs with. Of its listeners, it has the one that clients use; of its seals, the enabled one. */
export class Settings {
  /** Later ones override earlier ones. */
  readonly all: readonly Setting[];
  readonly otherListeners: readonly OtherListener[];
  readonly storage: string | undefined;

  constructor(items: readonly HclItem[], process: Pick<EngineProcess, 'env' | 'flags'>) {
    const listeners = items.filter(({ keys }) => keys[0] === 'listener');
    const isDisabled = (item: HclItem) => item.keys[0] === 'seal' && isTrue(attribute(item, 'disabled'));
    const others = [
      ...items.filter((item) => !listeners.includes(item) && !isDisabled(item)).flatMap((item) => flattened(item)),
      ...Object.entries(OVERRIDES).flatMap(([name, path]) => {
        const value = variableOf(process, name);
        return value === undefined ? [] : { path: path.split('.'), value };
      }),
      ...process.flags.flatMap(([name, value]) =>
        name.startsWith('log-') ? { path: [name.replaceAll('-', '_')], value } : [],
      ),
    ];
    const main = clientListener(listeners, `${others.findLast(({ path }) => path[0] === 'api_addr')?.value}`);
    this.all = [...others, ...(main ? flattened(main) : [])];
    this.otherListeners = listeners.filter((one) => one !== main).map(otherListener);
    this.storage = items.findLast(({ keys: [name] }) => name === 'storage' || name === 'backend')?.keys[1];
  }

  /** @param path for example `storage.raft.path` */
  get(path: string): string | undefined {
    return this.values(path).at(-1);
  }

  /** Of blocks that are repeated. A list is joined with commas. */
  values(path: string): string[] {
    return this.all.flatMap((one) => (one.path.join('.') === path ? `${one.value}` : []));
  }

  get port(): number {
    return portOf(this.get('listener.tcp.address') ?? DEFAULT_ADDRESS);
  }
}

function flattened({ keys, value }: HclItem, above: readonly string[] = []): Setting[] {
  const path = [...above, ...keys].map((key, at) => (at === 0 && key === 'backend' ? 'storage' : key));
  if (typeof value === 'string') return [{ path, value }];
  if ('list' in value) return [{ path, value: value.list }];
  return value.items.length === 0 ? [{ path, value: [] }] : value.items.flatMap((item) => flattened(item, path));
}

function attribute(block: HclItem, name: string): string | undefined {
  return flattened(block)
    .find(({ path }) => path[2] === name)
    ?.value.toString();
}

const addressOf = (listener: HclItem) => attribute(listener, 'address') ?? DEFAULT_ADDRESS;
const portOf = (address: string) => Number(/:(\d+)\/?$/.exec(address)?.[1] ?? 443);

function otherListener(item: HclItem): OtherListener {
  const attributes = flattened(item).map(({ path, value }) => [path.slice(2).join('.'), `${value}`]);
  const address = addressOf(item);
  return { type: item.keys[1] ?? '', address, port: portOf(address), attributes: Object.fromEntries(attributes) };
}

/** Prefers one that other hosts reach, then the one on the port of `api_addr`. */
function clientListener(listeners: readonly HclItem[], apiAddr: string): HclItem | undefined {
  const rank = (one: HclItem) =>
    (isLoopback(addressOf(one)) ? 2 : 0) + (portOf(addressOf(one)) === portOf(apiAddr) ? 0 : 1);
  return listeners.filter(({ keys }) => keys[1] === 'tcp').sort((a, b) => rank(a) - rank(b))[0];
}
