import type { EngineClient } from '../../engine/index.js';
import { type Api, type Inventory, type Operation, reasonForReport, some } from '../../sandbox/index.js';
import { type Caller, type RequestGroup, Traffic } from './audit-log.js';
import { refusal } from './input-files.js';
import type { Finding, RehearsalReport } from './report.js';

/** For the paths of a caller's requests, in order: whether its token may send them. */
type Permissions = (engine: EngineClient) => Promise<boolean[]>;

/** Requests to one endpoint that fail for one reason. */
interface Loss {
  readonly subject: string;
  readonly reason: string;
  readonly cure: string;
  requests: number;
  readonly clients: Map<string, number>;
}

/**
 * Checks the requests of audit logs against later releases. Their bodies are hashed, so none is sent again: the endpoint
 * has to exist with the parameters that were sent, and a token like the client's needs the same capability.
 */
export class Replay {
  readonly #allowed = new Map<Caller, { readonly ask: Permissions; readonly before: readonly boolean[] }>();
  /** Requests whose capability cannot be compared, because the copy does not allow them either. */
  #denied = 0;

  private constructor(private readonly traffic: Traffic) {}

  /** @throws QuorateError `QRT-REHEARSE` when the files have no request */
  static async record(files: readonly string[], { namespaces }: Inventory, signal: AbortSignal): Promise<Replay> {
    const traffic = new Traffic((namespace, operation, path) =>
      namespaces.get(namespace)?.api.routeOf(operation, path),
    );
    for (const file of files) await traffic.read(file, signal);
    if (traffic.requests === 0) {
      throw refusal(
        `${files.join(', ')} has no successful request`,
        'Give --audit-log the log of an audit device with the format json.',
      );
    }
    const replay = new Replay(traffic);
    for (const caller of traffic.callers.values()) {
      signal.throwIfAborted();
      const { namespace, policies, entity } = caller;
      const survey = namespaces.get(namespace);
      if (!survey || policies === null || policies.includes('root')) continue;
      const { identities } = survey;
      const requests = requestsOf(caller);
      const person = entity === '' ? undefined : await identities.person(entity).catch(() => undefined);
      const ask: Permissions = async (root) => {
        const engine = root.inNamespace(namespace);
        const client = await identities.clientOf(engine, { policies, person });
        const granted = await identities.capabilities(
          engine,
          client,
          requests.map(({ path }) => path),
        );
        return requests.map(({ group }, at) => permits(granted[at] ?? [], group.operation));
      };
      const before = await ask(survey.engine).catch(() => []);
      for (const [at, { count }] of requests.entries()) if (!before[at]) replay.#denied += count;
      replay.#allowed.set(caller, { ask, before });
    }
    return replay;
  }

  get summary(): NonNullable<RehearsalReport['replay']> {
    const { requests, unrouted, unsampled, unreadable, callers } = this.traffic;
    const checked = requests - unrouted - unsampled - this.#denied;
    return { requests, checked, identities: callers.size, unrouted, unsampled, denied: this.#denied, unreadable };
  }

  /** What a release would reject, the most requests first. @param apis its endpoints, by namespace */
  async losses(engine: EngineClient, apis: ReadonlyMap<string, Api>): Promise<Finding[]> {
    const losses = new Map<string, Loss>();
    for (const caller of this.traffic.callers.values()) {
      const lose = ({ operation, route }: RequestGroup, count: number, reason: string, cure: string) => {
        const subject = `${operation} ${caller.namespace}${route.template}`;
        const loss = losses.get(subject + reason) ?? { subject, reason, cure, requests: 0, clients: new Map() };
        loss.requests += count;
        for (const name of caller.names) loss.clients.set(name, (loss.clients.get(name) ?? 0) + count);
        losses.set(subject + reason, loss);
      };
      const api = apis.get(caller.namespace);
      const gone = new Set<RequestGroup>();
      for (const group of api ? caller.groups.values() : []) {
        const { template } = group.route;
        const [path = template.replace(/\{[^}]*\}/g, 'x')] = group.paths.keys();
        const route = api?.routeOf(group.operation, path);
        const mount = template.split('/', template.startsWith('auth/') ? 2 : 1).join('/');
        const change = `Change these clients before the upgrade. \`CLI path-help ${mount}/\` lists the endpoints of the new release.`;
        if (route === undefined) lose(group, group.count, 'the endpoint is gone', change);
        if (route === undefined) gone.add(group);
        for (const [name, count] of route ? group.parameters : []) {
          if (!route?.parameters.has(name)) lose(group, count, `its parameter ${name} is gone`, change);
        }
      }
      const { ask, before = [] } = this.#allowed.get(caller) ?? {};
      if (!ask || !before.includes(true)) continue;
      const now = await ask(engine).catch(reasonForReport);
      const fix = `Review the policies of these clients, and the values of their templates: ${some((caller.policies ?? []).filter((name) => name !== 'default').map((name) => `\`CLI policy read ${name}\``)) || `\`CLI read identity/entity/id/${caller.entity}\``}.`;
      for (const [at, { group, count }] of requestsOf(caller).entries()) {
        if (!before[at] || gone.has(group) || now[at] === true) continue;
        lose(group, count, typeof now === 'string' ? now : 'permission is denied', fix);
      }
    }
    return [...losses.values()]
      .toSorted((a, b) => b.requests - a.requests)
      .map(({ clients, ...loss }) => ({
        kind: 'request',
        ...loss,
        clients: [...clients].toSorted(([, a], [, b]) => b - a).map(([name]) => name),
      }));
  }
}

function requestsOf({ groups }: Caller) {
  return [...groups.values()].flatMap((group) => [...group.paths].map(([path, count]) => ({ group, path, count })));
}

function permits(capabilities: readonly string[], operation: Operation): boolean {
  return capabilities.some(
    (one) => one === operation || one === 'root' || (one === 'create' && operation === 'update'),
  );
}
