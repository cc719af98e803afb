import type { EngineClient } from '../../engine/index.js';
import {
  type Api,
  examplePath,
  type Handler,
  handlerOf,
  type Inventory,
  type Operation,
  policiesOf,
  reasonForReport,
  type Survey,
  some,
  unusualFirst,
} from '../../sandbox/index.js';
import { type Caller, type RequestGroup, Traffic } from './audit-log.js';
import { refusal } from './input-files.js';
import type { Evidence, RehearsalReport } from './report.js';

/** For how many paths of one caller and endpoint a request is sent. The others are only looked up in its policies. */
const MOST_SENT = 10;

/** What a caller may do. */
interface Access {
  /** For the paths of its requests, in order: whether a release lets its token send them. */
  ask(engine: EngineClient): Promise<boolean[]>;
  /** The same for the current release. */
  readonly before: readonly boolean[];
  /** The checks of its entity and policies. */
  readonly explainedBy: readonly string[];
}

/**
 * Checks the requests of audit logs against later releases. Their bodies are hashed, so none is sent again: the endpoint
 * has to exist with the parameters that were sent, and a token like the client's has to be authorized.
 */
export class Replay {
  readonly #access = new Map<Caller, Access>();
  /** Requests whose capability cannot be compared, because the copy does not allow them either. */
  #denied = 0;

  private constructor(
    private readonly traffic: Traffic,
    /** Paths of the objects whose stored settings are compared. */
    private readonly objects: ReadonlySet<string>,
  ) {}

  /** @throws QuorateError `QRT-REHEARSE` when the files have no request */
  static async record(
    files: readonly string[],
    { namespaces, checks }: Inventory,
    signal: AbortSignal,
  ): Promise<Replay> {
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
    const replay = new Replay(
      traffic,
      new Set(checks.flatMap(({ kind, subject }) => (kind === 'object' ? subject : []))),
    );
    for (const caller of traffic.callers.values()) {
      signal.throwIfAborted();
      const { namespace, policies } = caller;
      const survey = namespaces.get(namespace);
      if (!survey || policies === null || policies.includes('root')) continue;
      const access = await accessOf(survey, caller, policies);
      for (const [at, { count }] of requestsOf(caller).entries()) if (!access.before[at]) replay.#denied += count;
      replay.#access.set(caller, access);
    }
    return replay;
  }

  get summary(): NonNullable<RehearsalReport['replay']> {
    const { requests, unrouted, unsampled, unreadable, callers } = this.traffic;
    const checked = requests - unrouted - unsampled - this.#denied;
    return { requests, checked, identities: callers.size, unrouted, unsampled, denied: this.#denied, unreadable };
  }

  /** What a release would reject or ignore. @param apis its endpoints, by namespace */
  async losses(root: EngineClient, apis: ReadonlyMap<string, Api>): Promise<Evidence[]> {
    const losses: Evidence[] = [];
    const handlers = new Map<string, Handler | null | undefined>();
    for (const caller of this.traffic.callers.values()) {
      const engine = root.inNamespace(caller.namespace);
      const denials = await this.#denials(engine, caller);
      for (const group of caller.groups.values()) {
        const { operation, route, paths, parameters } = group;
        const subject = `${operation} ${caller.namespace}${route.template}`;
        const [path = examplePath(route)] = paths.keys();
        const described = apis.get(caller.namespace)?.routeOf(operation, path);
        // The description only raises a suspicion, which the endpoint itself has to confirm.
        const isSuspect = !described || [...parameters.keys()].some((name) => !described.parameters.has(name));
        if (isSuspect && !handlers.has(subject)) handlers.set(subject, await handlerOf(engine, path));
        const handler = handlers.get(subject);
        const found =
          !described && !handler?.supports(operation) && handler !== undefined
            ? [removed(caller, group)]
            : [denials.get(group) ?? [], handler ? this.#ignored(caller, group, handler) : []].flat();
        for (const loss of found) {
          losses.push({ kind: 'request', subject, clients: [...caller.names], cause: subject + loss.reason, ...loss });
        }
      }
    }
    return losses;
  }

  #ignored({ namespace }: Caller, { route, paths, parameters }: RequestGroup, handler: Handler): Loss[] {
    const ignored = [...parameters].filter(([name]) => !handler.accepts(name));
    if (ignored.length === 0) return [];
    const names = ignored.map(([name]) => name).toSorted();
    const written = [...paths.keys()].map((path) => `${namespace}${path}`);
    // Tools such as Terraform send every setting. The stored object shows whether one differs from its default.
    const isAdvisory = written.every((path) => this.objects.has(path));
    return [
      {
        reason: `the release ignores its ${names.length === 1 ? 'parameter' : 'parameters'} ${names.join(', ')}`,
        cure: isAdvisory
          ? 'No stored setting is lost. Remove it from these clients when convenient.'
          : changeClients(route.template),
        requests: Math.max(...ignored.map(([, count]) => count)),
        cause: `${namespace}${mountOf(route.template)} ${names} ${isAdvisory}`,
        explainedBy: written.map((path) => `object ${path}`),
        isAdvisory,
      },
    ];
  }

  async #denials(engine: EngineClient, caller: Caller): Promise<Map<RequestGroup, Loss>> {
    const denials = new Map<RequestGroup, Loss>();
    const access = this.#access.get(caller);
    if (!access?.before.includes(true)) return denials;
    const now = await access.ask(engine).catch(reasonForReport);
    const reason = typeof now === 'string' ? now : 'permission is denied';
    const reads = (caller.policies ?? []).flatMap((name) => (name === 'default' ? [] : `\`CLI policy read ${name}\``));
    const cure = `Review the policies of these clients, and the values of their templates: ${some(reads) || `\`CLI read identity/entity/id/${caller.entity}\``}.`;
    for (const [at, { group, count }] of requestsOf(caller).entries()) {
      if (!access.before[at] || now[at] === true) continue;
      const requests = count + (denials.get(group)?.requests ?? 0);
      denials.set(group, { reason, cure, requests, explainedBy: access.explainedBy });
    }
    return denials;
  }
}

/** Why requests of one caller to one endpoint fail. */
type Loss = Omit<Evidence, 'kind' | 'subject'>;

function removed({ namespace }: Caller, { route: { template }, count }: RequestGroup): Loss {
  const cause = `endpoint ${namespace}${template}`;
  return {
    reason: 'the endpoint is gone',
    cure: changeClients(template),
    requests: count,
    cause,
    explainedBy: [cause],
  };
}

function mountOf(template: string): string {
  return template.split('/', template.startsWith('auth/') ? 2 : 1).join('/');
}

function changeClients(template: string): string {
  return `Change these clients before the upgrade. \`CLI path-help ${mountOf(template)}/\` lists the endpoints of the new release.`;
}

async function accessOf(
  { identities, engine: first }: Survey,
  caller: Caller,
  policies: readonly string[],
): Promise<Access> {
  const requests = requestsOf(caller);
  const person = caller.entity === '' ? undefined : await identities.person(caller.entity).catch(() => undefined);
  const holder = { policies, person };
  const lookUp = async (engine: EngineClient) => {
    const paths = requests.map(({ path }) => path);
    const granted = await identities.capabilities(engine, await identities.clientOf(engine, holder), paths);
    return requests.map(({ group }, at) => permits(granted[at] ?? [], group.operation));
  };
  const probe = await identities.ruleProbe(holder).catch(() => undefined);
  const authorized = async (engine: EngineClient, sent: typeof requests) => {
    const applied = await probe?.(
      engine,
      sent.map(({ path, group }) => [path, group.operation]),
    );
    return new Set(sent.filter((_, at) => applied?.[at]));
  };
  const sample = [...caller.groups.values()].flatMap((group) => {
    const own = requests.filter((one) => one.group === group);
    return unusualFirst(own, ({ path }) => path).slice(0, MOST_SENT);
  });
  const comparable = await authorized(first, sample).catch(() => new Set<(typeof requests)[number]>());
  const all = policiesOf(holder);
  return {
    before: await lookUp(first).catch(() => []),
    ask: async (engine) => {
      const [granted, now] = [await lookUp(engine), await authorized(engine, [...comparable])];
      return requests.map((one, at) => granted[at] === true && (now.has(one) || !comparable.has(one)));
    },
    explainedBy: [...all.map((name) => `policy ${caller.namespace}${name}`), ...identities.accessChecks(person, all)],
  };
}

function requestsOf({ groups }: Caller) {
  return [...groups.values()].flatMap((group) => [...group.paths].map(([path, count]) => ({ group, path, count })));
}

function permits(capabilities: readonly string[], operation: Operation): boolean {
  return capabilities.some(
    (one) => one === operation || one === 'root' || (one === 'create' && operation === 'update'),
  );
}
