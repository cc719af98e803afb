import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { listOf } from '../../engine/client/answer.js';
import type { NodeClient } from '../../engine/client/node-client.js';
import { type BackgroundFailure, CERTIFICATE_MOUNT, NO_CRL, RENEWAL_MOUNT } from '../../protocol/index.js';
import { type Crl, readCrls } from './crls.js';
import { type Failure, presentable } from './logged-failures.js';

const mountTable = z.record(z.string(), z.object({ type: z.string(), accessor: z.string(), description: z.string() }));
const leaseList = listOf(z.object({ lease_id: z.string(), error: z.string() }));
const IRREVOCABLE = { type: 'irrevocable', include_child_namespaces: 'true' };

/** What the engine's API shows and its log does not: irrevocable leases, expired CRLs, and the paths of mounts. */
export class Survey {
  #mounts: z.infer<typeof mountTable> = {};
  #crls: readonly Crl[] = [];
  #expired: readonly Crl[] = [];
  #leaseCounts: unknown;
  #irrevocable: readonly Failure[] = [];

  get mountCount(): number {
    return Object.keys(this.#mounts).length;
  }

  /** Whether something fails, or a CRL should have been replaced by now. */
  needsRecheck(now: number): boolean {
    return this.#irrevocable.length > 0 || this.#crls.some(({ nextUpdate }) => nextUpdate <= now);
  }

  /**
   * @param member a client with the node's certificate and no token
   * @param isFull false reads only the leases, and the CRLs that are due
   */
  async refresh(member: NodeClient, isFull: boolean, now: number): Promise<void> {
    const engine = member.withToken((await member.cert(CERTIFICATE_MOUNT).login('agent')).client_token);
    if (isFull) this.#mounts = mountTable.parse(await engine.read('sys/mounts'));
    await this.#readLeases(engine);
    const crls: Crl[] = [];
    for (const [path, { type, description }] of Object.entries(this.#mounts)) {
      if (type !== 'pki' || path === `${RENEWAL_MOUNT}/` || description.includes(NO_CRL)) continue;
      const known = this.#crls.filter(({ mount }) => mount === path);
      const isDue = isFull || known.some(({ nextUpdate }) => nextUpdate <= now);
      crls.push(...(isDue ? await readCrls(member, path) : known));
    }
    this.#crls = crls;
    this.#expired = crls.filter(({ nextUpdate }) => nextUpdate <= now);
  }

  /** Its own findings and the logged ones, by kind and mount. */
  report(logged: readonly Failure[]): BackgroundFailure[] {
    const abandoned = new Set(this.#irrevocable.map(({ source }) => source));
    const expired = this.#expired.map(({ mount, issuer, nextUpdate }): Failure => {
      const error = `the CRL of issuer ${issuer} expired at ${new Date(nextUpdate).toISOString()}`;
      return { kind: 'crl', source: mount, error };
    });
    const byAccessor = new Map(Object.entries(this.#mounts).map(([path, { accessor }]) => [accessor, path]));
    const retried = logged.filter(({ source }) => !abandoned.has(source));
    const groups = new Map<string, BackgroundFailure>();
    for (const { kind, source, error } of [...this.#irrevocable, ...retried, ...expired]) {
      const mount = kind === 'revocation' ? this.#mountOfLease(source) : (byAccessor.get(source) ?? source);
      const group = groups.get(`${kind} ${mount}`) ?? { kind, mount, count: 0, error: presentable(error) };
      groups.set(`${kind} ${mount}`, { ...group, count: group.count + 1 });
    }
    return [...groups.values()];
  }

  /** The list is long in the audit log, so it is read only when the counts have changed. */
  async #readLeases(engine: NodeClient): Promise<void> {
    const read = async (path: string) => (await engine.call({ method: 'GET', path, query: IRREVOCABLE })).data;
    const counts = await read('sys/leases/count');
    if (isDeepStrictEqual(counts, this.#leaseCounts)) return;
    const leases = leaseList.parse((await read('sys/leases'))?.['leases']);
    this.#irrevocable = leases.map(({ lease_id, error }) => ({ kind: 'revocation', source: lease_id, error }));
    this.#leaseCounts = counts;
  }

  /** A lease id is `PATH/RANDOM`, and in a namespace `PATH/RANDOM.NAMESPACE_ID`. */
  #mountOfLease(id: string): string {
    const segments = id.split('/');
    const namespace = segments.pop()?.split('.')[1];
    const prefixes = segments.map((_, index) => `${segments.slice(0, index + 1).join('/')}/`);
    const path = prefixes.at(-1) ?? id;
    if (namespace !== undefined) return `${path} (namespace id ${namespace})`;
    return prefixes.find((prefix) => prefix in this.#mounts) ?? path;
  }
}
