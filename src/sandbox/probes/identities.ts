import { type EngineClient, EngineError, enginePath, TRIAL_LOGINS } from '../../engine/index.js';
import { hexSha256 } from '../../lib/index.js';
import { reasonOf } from '../../schema/index.js';
import type { Api } from './api.js';
import {
  assertSame,
  Failure,
  type Fields,
  NAME,
  requestFailure,
  some,
  strings,
  type Trial,
  withNewSwitches,
} from './check.js';
import { markerPolicy, type RuleProbe, ruleApplies } from './rules.js';
import { aliasesOf, expanded, isTemplate, type Person, pathMatching, patternsOf } from './templates.js';

/** OpenBao rejects a request with more than 1,000 strings. */
const PATHS_AT_ONCE = 400;

/** Whom a token is for. */
export interface Holder {
  /** Those of the token itself. The entity and its groups add their own. */
  readonly policies: readonly string[];
  readonly person?: Person | undefined;
}

/** A rule of a policy, for one holder. */
interface Rule {
  readonly policy: string;
  readonly pattern: string;
  /** The pattern with its templates expanded. It stays out of reports. */
  readonly path: string;
}

/** The part of a survey that is needed here. */
interface Namespace {
  readonly namespace: string;
  readonly api: Api;
  once<T>(key: string, prepare: () => Promise<T>): Promise<T>;
}

/** Creates tokens for the entities and policies of one namespace in a copy, and asks what these tokens may do. */
export class Identities {
  /** The entities that are tried. */
  readonly people: Person[] = [];
  /** The policies of the roles of each auth method, by its accessor and the role's name. */
  readonly roles = new Map<string, Map<string, readonly string[]>>();
  /** The policies that users have written. */
  readonly policies: string[] = [];
  /** Paths of the key-value mounts. Reading there has no side effect. */
  readonly stores: string[] = [];

  /** @param first the current release, which alone is asked for entities and policies */
  constructor(
    private readonly first: EngineClient,
    private readonly survey: Namespace,
  ) {}

  /** What the current release returns for a path; it is asked once. */
  read(path: string): Promise<Fields | null> {
    return this.survey.once(`read ${path}`, () => this.first.read(path));
  }

  async person(id: string): Promise<Person | undefined> {
    const entity = await this.first.read(`identity/entity/id/${id}`);
    if (entity === null) return undefined;
    const groups = await Promise.all(strings(entity['group_ids']).map((one) => this.read(`identity/group/id/${one}`)));
    return { entity, groups: groups.filter((group) => group !== null) };
  }

  /** An entity with the policies of the roles that it has logged in with, as far as its aliases tell. */
  async holderOf(person: Person): Promise<Holder> {
    const policies = new Set(['default']);
    for (const alias of aliasesOf(person.entity)) {
      const roles = this.roles.get(String(alias['mount_accessor'])) ?? new Map<string, readonly string[]>();
      const clues = [alias['name'], ...Object.values(alias['metadata'] ?? {})].map(String);
      const named = clues.flatMap((clue) => roles.get(clue) ?? []);
      for (const name of named) policies.add(name);
      if (named.length > 0) continue;
      // Any role is possible. Only policies that refer to this alias can work differently for this entity.
      for (const name of new Set([...roles.values()].flat())) {
        if ((await this.patterns(name)).some((one) => one.includes(String(alias['mount_accessor']))))
          policies.add(name);
      }
    }
    return { policies: [...policies], person };
  }

  async patterns(policy: string): Promise<string[]> {
    const found = await this.read(`sys/policies/acl/${policy}`).catch(() => null);
    return patternsOf(String(found?.['policy'] ?? ''));
  }

  /** Returns a client that may create tokens. Call it first with the current release. */
  async issuerIn(engine: EngineClient): Promise<EngineClient> {
    return engine.withToken(await this.survey.once('issuer', () => this.#newIssuer()));
  }

  /** Returns a client with a new service token, which only the copy accepts. Call it first with the current release. */
  async clientOf(engine: EngineClient, { policies, person }: Holder): Promise<EngineClient> {
    const { auth } = await (await this.issuerIn(engine)).write(`auth/token/create/${NAME}`, {
      // Without any policy, a token inherits those of its creator.
      policies: [...policies.filter((name) => name !== 'root'), `${NAME}-none`],
      no_default_policy: !policies.includes('default'),
      ttl: '10m',
      ...(person && { entity_alias: await this.#aliasOf(person) }),
    });
    return engine.withToken(String(auth?.['client_token']));
  }

  /** The capabilities of a token on each path, sorted. */
  async capabilities(engine: EngineClient, client: EngineClient, paths: readonly string[]): Promise<string[][]> {
    const found: string[][] = [];
    for (let at = 0; at < paths.length; at += PATHS_AT_ONCE) {
      const asked = paths.slice(at, at + PATHS_AT_ONCE);
      const { data } = await engine
        .write('sys/capabilities', { token: client.tokenInUse, paths: asked })
        .catch((error: unknown) => Promise.reject(requestFailure('its requests fail with', error, ...asked)));
      found.push(...asked.map((path) => strings(data?.[path]).toSorted()));
    }
    return found;
  }

  /**
   * The trial that a token keeps its capabilities on the paths of its policies, and that requests get the same result.
   * Failures name the patterns, never the paths that they expand to.
   *
   * @param clientIn gets the token from a release
   */
  async keepsAccess(
    holder: Holder,
    clientIn = (engine: EngineClient) => this.clientOf(engine, holder),
  ): Promise<Trial> {
    const rules = await this.#rulesOf(holder);
    const paths = new Map<string, string>();
    const templated = new Map<string, Fields>();
    for (const rule of rules) {
      const object = `sys/policies/acl/${rule.policy}`;
      if (isTemplate(rule.pattern)) templated.set(object, (await this.read(object)) ?? {});
      paths.set(labelOf(rule), pathMatching(rule.path));
      if (rule.path.endsWith('/*'))
        paths.set(`the directory of ${labelOf(rule)}`, pathMatching(rule.path.slice(0, -1)));
    }
    const stored = [...paths.values()].find((path) => this.stores.some((mount) => path.startsWith(mount)));
    const ask = async (engine: EngineClient): Promise<Fields> => {
      const client = await clientIn(engine);
      const granted = await this.capabilities(engine, client, [...paths.values()]);
      return {
        'a request': await outcomeOf(client, stored),
        ...Object.fromEntries([...paths.keys()].map((name, at) => [name, granted[at]?.join(' ')])),
      };
    };
    const before = await ask(this.first);
    // A rule without a template is the same for everybody, so only the check of its policy sends a request for it.
    const isPolicy = !holder.person && holder.policies.length === 1;
    const own = rules.filter(({ pattern, policy }) => isPolicy || (isTemplate(pattern) && policy !== 'default'));
    const applies = own.length > 0 ? await this.#keepsRules(holder, own, before) : undefined;
    return async (engine) => {
      let now: Fields | undefined;
      try {
        now = await ask(engine);
        assertSame(before, now);
      } catch (error) {
        const changed = rules.filter((rule) => now?.[labelOf(rule)] !== before[labelOf(rule)]);
        const shared = changed.some(({ pattern }) => isTemplate(pattern)) ? [] : changed.map(({ policy }) => policy);
        const causes = this.accessChecks(holder.person, shared);
        await withNewSwitches(new Failure(reasonOf(error), undefined, causes, error), engine, templated);
      }
      await applies?.(engine);
    };
  }

  /** The access checks of an entity and of policies, as `KIND SUBJECT`. */
  accessChecks(person: Person | undefined, policies: readonly string[]): string[] {
    return [
      ...(person ? [`identity/entity/name/${String(person.entity['name'])}`] : []),
      ...policies.map((name) => `sys/policies/acl/${name}`),
    ].map((path) => `access ${this.survey.namespace}${path}`);
  }

  /** Writes a marker policy with the current release, once. @param paths stay out of errors @returns its name */
  async writeMarkerPolicy(text: string, paths: readonly string[]): Promise<string> {
    const policy = `${NAME}-${hexSha256(text).slice(0, 16)}`;
    await this.survey
      .once(policy, () => this.first.policies.put(policy, text))
      .catch((error: unknown) => {
        throw requestFailure('a policy for its requests cannot be written:', error, ...paths);
      });
    return policy;
  }

  /** Prepares requests that show which of a holder's rules an engine applies. */
  async ruleProbe(holder: Holder): Promise<RuleProbe> {
    const { first, survey } = this;
    const patterns = (await this.#rulesOf(holder)).map(({ path }) => path);
    if (patterns.length === 0) return async () => [];
    const granted = await this.capabilities(first, await this.clientOf(first, holder), patterns.map(pathMatching));
    const text = markerPolicy(new Map(patterns.map((pattern, at) => [pattern, granted[at] ?? []])));
    const policy = await this.writeMarkerPolicy(text, patterns);
    return async (engine, queries) => {
      const client = await this.clientOf(engine, { policies: [policy] });
      const applied: boolean[] = [];
      for (const query of queries) applied.push(await ruleApplies(client, survey.api, query));
      return applied;
    };
  }

  /** The trial that rules still apply to requests for their paths. @param granted capabilities by label of a rule */
  async #keepsRules(holder: Holder, rules: readonly Rule[], granted: Fields): Promise<Trial> {
    const probe = await this.ruleProbe(holder);
    const queries = rules.map((rule) => [pathMatching(rule.path), String(granted[labelOf(rule)]).split(' ')] as const);
    const before = await probe(this.first, queries);
    return async (engine) => {
      const now = await probe(engine, queries);
      const lost = rules.filter((_, at) => before[at] && !now[at]);
      const [rule] = lost;
      if (!rule) return;
      const change = /[A-Z]/.test(rule.path)
        ? 'add the same rule with the name in lower case'
        : 'check in the release notes whether the endpoint has moved or needs `sudo`, and correct the rule';
      const effect = (one: Rule) => (granted[labelOf(one)] === 'deny' ? 'denies' : 'authorizes');
      throw new Failure(
        some(
          lost.map((one) => `${labelOf(one)} no longer ${effect(one)} requests for its path`),
          '; ',
          3,
        ),
        `Before the upgrade, ${change}: \`CLI policy write ${rule.policy} FILE\`.`,
        this.accessChecks(holder.person, []),
      );
    };
  }

  async #rulesOf(holder: Holder): Promise<Rule[]> {
    const rules: Rule[] = [];
    for (const policy of policiesOf(holder)) {
      // The default policy has a check of its own.
      if (policy === 'default' && holder.policies.length > 1) continue;
      for (const pattern of await this.patterns(policy)) {
        const path = expanded(pattern, holder.person);
        if (path !== undefined) rules.push({ policy, pattern, path });
      }
    }
    return rules;
  }

  /** Sets up the token role. @returns a token that may use it: batch tokens cannot create others */
  async #newIssuer(): Promise<string> {
    const { first } = this;
    const role = { allowed_entity_aliases: '*', allowed_policies_glob: '*', orphan: true, token_type: 'service' };
    await first.write(`auth/token/roles/${NAME}`, role);
    const own = await first.inNamespace('').read('auth/token/lookup-self');
    if (own?.['type'] !== 'batch') return first.tokenInUse ?? '';
    await first.policies.put(NAME, 'path "auth/token/create/*" { capabilities = ["update", "sudo"] }');
    await first.auth.enable(NAME, { type: 'approle', config: { default_lease_ttl: '24h', max_lease_ttl: '24h' } });
    const [path = '', body = {}] = (await TRIAL_LOGINS['approle']?.(first, `auth/${NAME}/`, NAME)) ?? [];
    await first.write(`auth/${NAME}/role/${NAME}`, { token_policies: NAME });
    return String((await first.write(path, body)).auth?.['client_token']);
  }

  /** A token belongs to an entity through an alias of the token auth method. */
  #aliasOf({ entity }: Person): Promise<string> {
    const id = String(entity['id']);
    const create = async () => {
      const accessor = Object((await this.read('sys/auth'))?.['token/']).accessor as unknown;
      const own = aliasesOf(entity).find((alias) => alias['mount_accessor'] === accessor);
      if (own) return String(own['name']);
      const name = `${NAME}-${id.toLowerCase()}`;
      await this.first.write('identity/entity-alias', { name, canonical_id: id, mount_accessor: accessor });
      return name;
    };
    return this.survey.once(`alias ${id}`, create);
  }
}

function labelOf({ pattern, policy }: Rule): string {
  return `\`${pattern}\` of policy ${policy}`;
}

/** All policies that apply to a token. */
export function policiesOf({ policies, person }: Holder): string[] {
  const inherited = person ? [person.entity, ...person.groups].flatMap((one) => strings(one['policies'])) : [];
  return [...new Set([...policies, ...inherited])];
}

/** Reads a path of a key-value mount, wrapped so that no secret is returned; without one, the token itself. */
async function outcomeOf(client: EngineClient, stored: string | undefined): Promise<string> {
  const path = stored === undefined || /(^|\/)\.{0,2}\//.test(stored) ? 'auth/token/lookup-self' : stored;
  try {
    await client.call({ method: 'GET', path: enginePath(path), wrapFor: '60s' });
    return 'accepted';
  } catch (error) {
    if (!(error instanceof EngineError)) throw new Error('a request gets no response');
    // Nothing has to exist at the path, and it need not be readable.
    return [404, 405].includes(error.status) ? 'accepted' : `rejected with ${error.status}`;
  }
}
