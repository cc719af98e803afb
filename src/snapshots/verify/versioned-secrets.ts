/**
 * A key-value engine of version 2 in a storage: `namespace` and `mount` are the ids under which its entries are. The
 * namespace is null for the root.
 */
export interface StoredEngine {
  readonly namespace: string | null;
  readonly mount: string;
}

const ID = '[0-9a-f]{8}-[0-9a-f-]{27}';
const ENTRY = new RegExp(
  `^(?:namespaces/([^/]+)/)?logical/(${ID})/${ID}/(?:(salt|policy/metadata)$|(versions|metadata)/)`,
);
/** What such an engine derives the names of these entries from. It makes it at its first use, and then keeps it. */
const NAMED_BY = { versions: 'salt', metadata: 'policy/metadata' } as const;

/**
 * Finds key-value engines whose secrets no other node can find. The names of their entries are derived from a salt and a
 * key of the engine. If the first request to a new engine fails, OpenBao takes back the transaction that stored these two,
 * and continues with them from memory: what is written from then on is lost with the process that is the leader.
 */
export class VersionedSecrets {
  private readonly engines = new Map<string, { readonly engine: StoredEngine; readonly has: Set<string> }>();

  note(key: string): void {
    const [, namespace = null, mount, maker, made] = ENTRY.exec(key) ?? [];
    const what = maker ?? made;
    if (mount === undefined || what === undefined) return;
    const known = this.engines.get(mount) ?? { engine: { namespace, mount }, has: new Set() };
    this.engines.set(mount, known);
    known.has.add(what);
  }

  /** Whether this mount has stored both. It never makes them again, so all its later writes are safe too. */
  isSafe(mount: string): boolean {
    return Object.values(NAMED_BY).every((maker) => this.engines.get(mount)?.has.has(maker));
  }

  get unreadable(): readonly StoredEngine[] {
    return [...this.engines.values()].flatMap(({ engine, has }) =>
      Object.entries(NAMED_BY).some(([entries, maker]) => has.has(entries) && !has.has(maker)) ? [engine] : [],
    );
  }
}
