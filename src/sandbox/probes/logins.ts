import { generateKeyPairSync, type KeyObject, type KeyPairKeyObjectResult, randomUUID, sign } from 'node:crypto';
import { selfSigned } from '../../custody/index.js';
import { type EngineClient, type LogicalAnswer, type Mount, TRIAL_LOGINS } from '../../engine/index.js';
import { type Fields, fields, must, NAME, same, strings } from './check.js';
import type { Survey } from './survey.js';

type Login = (engine: EngineClient) => Promise<LogicalAnswer>;

/** One role or user of an auth method. */
interface Role {
  readonly survey: Survey;
  /** For example `auth/approle/`. */
  readonly mount: string;
  /** Of the auth method. */
  readonly type: string;
  readonly name: string;
  readonly path: string;
  readonly settings: Fields;
}

/** By type of auth method: gets a credential for a role in the copy, or says why there is none. */
const LOGINS: Readonly<Record<string, (role: Role) => string | ((first: EngineClient) => Promise<Login>)>> = {
  approle,
  userpass,
  jwt,
  oidc: jwt,
  cert,
  token:
    ({ survey, name, settings }) =>
    async () => {
      const isOpen = strings(settings['allowed_policies']).length === 0;
      return async (engine) =>
        survey.secret(
          await survey.identities.issuerIn(engine),
          `auth/token/create/${name}`,
          isOpen ? { policies: ['default'] } : {},
        );
    },
};

/** Each role of an auth method logs in where that needs no other server, and its policies grant the same. */
export async function probeLogins(survey: Survey, mount: string, { type, accessor = '' }: Mount): Promise<void> {
  const enrol = TRIAL_LOGINS[type];
  if (enrol) {
    survey.add('login', mount, async (first) => {
      const [login, body] = await enrol(first, mount, NAME);
      return async (engine) => must((await engine.write(login, body)).auth, 'the login returns no token');
    });
  }
  const known = new Map<string, readonly string[]>();
  survey.identities.roles.set(accessor, known);
  const lists = ['role', 'roles', 'users', 'groups', 'certs'].filter((list) =>
    survey.api.routes.get(`${mount}${list}`)?.operations.has('list'),
  );
  // The AWS method has one list under two names.
  for (const list of lists.filter((one) => one !== 'roles' || !lists.includes('role'))) {
    for (const name of await survey.names('role', `${mount}${list}`)) {
      const path = `${mount}${list}/${name}`;
      const settings = (await survey.seen(path, survey.engine.read(path), null)) ?? {};
      const own = strings(settings['token_policies'] ?? settings['policies'] ?? settings['allowed_policies']);
      const policies = settings['token_no_default_policy'] === true ? own : [...own, 'default'];
      known.set(name, own);
      if (own.length > 1) survey.add('access', path, () => survey.identities.keepsAccess({ policies }), { policies });
      const role = { survey, mount, type, name, path, settings };
      const prepare = LOGINS[type.replace(/^ns_/, '')]?.(role);
      if (typeof prepare !== 'function') {
        survey.skip(
          'role',
          path,
          prepare ?? 'a login needs a server outside the sandbox; only its policies were tried',
        );
        continue;
      }
      const trial = async (first: EngineClient) => {
        const login = await prepare(first);
        return await same(first, async (engine) => {
          const response = await login(engine);
          return { ...grantOf(response), ...(await batchTokenUse(engine, response)) };
        });
      };
      survey.add('role', path, trial, { policies, caveat: await caveatOf(role) });
    }
  }
}

/** Why the login of a role in the copy does not show that its clients can log in. */
async function caveatOf({ survey, mount, type, name }: Role): Promise<string | undefined> {
  if (
    type === 'cert' &&
    survey.scope.ownLogins?.get(`${survey.namespace}${mount}login`.toLowerCase())?.['name'] !== name
  ) {
    return 'a login needs a client certificate; only a copy of the role with another CA was tried';
  }
  if (LOGINS[type] === jwt && keysOf(await survey.identities.read(`${mount}config`).catch(() => null)).length === 0) {
    return 'its signing keys come from a server outside the sandbox; only a copy of the role with another key was tried';
  }
  return undefined;
}

/** A batch token grows with its policies and metadata, so a release may issue one that it does not accept. */
async function batchTokenUse(engine: EngineClient, { auth }: LogicalAnswer): Promise<Fields> {
  if (auth?.['token_type'] !== 'batch') return {};
  const token = String(auth['client_token']);
  const { status } = await engine.withToken(token).answer({ method: 'GET', path: 'auth/token/lookup-self' });
  return { 'the status of a request with its batch token': status };
}

/** What a client can rely on in the response to a login. */
export function grantOf({ auth }: LogicalAnswer): Fields {
  if (!auth) return {};
  return {
    policies: strings(auth['policies']).toSorted(),
    'needs MFA': Boolean(auth['mfa_requirement']),
    entity: auth['entity_id'],
    type: auth['token_type'],
    TTL: auth['lease_duration'],
    renewable: auth['renewable'],
    orphan: auth['orphan'],
    ...Object.fromEntries(Object.keys(fields(auth['metadata'])).map((name) => [`metadata ${name}`, 'present'])),
  };
}

function approle({ survey, mount, path, settings }: Role) {
  return async (first: EngineClient): Promise<Login> => {
    // Real role IDs are credentials of the cluster. Where they must stay in the sandbox, the role gets another one.
    const role_id = survey.scope.readsSecrets ? (await first.read(`${path}/role-id`))?.['role_id'] : randomUUID();
    if (!survey.scope.readsSecrets) await first.write(`${path}/role-id`, { role_id });
    const issue = async (engine: EngineClient) =>
      settings['bind_secret_id'] === false
        ? undefined
        : (await engine.write(`${path}/secret-id`, {})).data?.['secret_id'];
    const isLasting = !settings['secret_id_num_uses'] && !settings['secret_id_ttl'];
    const kept = isLasting ? await issue(first) : undefined;
    return async (engine) =>
      survey.secret(engine, `${mount}login`, { role_id, secret_id: kept ?? (await issue(engine)) });
  };
}

function userpass({ survey, mount, name, path }: Role) {
  const login = `${mount}login/${name}`;
  return async (first: EngineClient): Promise<Login> => {
    const own = survey.scope.ownLogins?.get(`${survey.namespace}${login}`.toLowerCase());
    const body = own ?? { password: randomUUID() };
    if (!own) await first.write(`${path}/password`, body);
    return (engine) => survey.secret(engine, login, body);
  };
}

let signer: KeyPairKeyObjectResult | undefined;

function keysOf(config: Fields | null): string[] {
  return strings(config?.['jwt_validation_pubkeys']);
}

/**
 * Has the copy trust one more key. An auth method has only one source of keys, so one that fetches them gets a
 * substitute, and keeps its own configuration for the comparison.
 *
 * @returns the auth method that trusts the key
 */
async function trustKey({ survey: { engine }, mount, type }: Role, config: Fields, key: KeyObject): Promise<string> {
  const [keys, algorithms] = [keysOf(config), strings(config['jwt_supported_algs'])];
  const trust = {
    jwt_validation_pubkeys: [...keys, key.export({ type: 'spki', format: 'pem' })],
    jwt_supported_algs: algorithms.length > 0 ? [...algorithms, 'RS256'] : [],
  };
  if (keys.length > 0) {
    await engine.write(`${mount}config`, { ...config, ...trust });
    return mount;
  }
  const substitute = `${NAME}-${randomUUID()}`;
  await engine.auth.enable(substitute, { type });
  await engine.write(`auth/${substitute}/config`, { bound_issuer: config['bound_issuer'], ...trust });
  return `auth/${substitute}/`;
}

/** A key of our own signs the claims that the role is bound to. */
function jwt(role: Role) {
  const { survey, name, settings } = role;
  if (settings['role_type'] !== 'jwt')
    return 'an OIDC login needs a browser and the provider; only its policies were tried';
  return async (first: EngineClient): Promise<Login> => {
    signer ??= generateKeyPairSync('rsa', { modulusLength: 2048 });
    const { publicKey, privateKey } = signer;
    const config = (await survey.identities.read(`${role.mount}config`)) ?? {};
    const mount = await survey.once(`key of ${role.mount}`, () => trustKey(role, config, publicKey));
    if (mount !== role.mount) await first.write(`${mount}role/${name}`, settings);
    const claims = claimsFor(settings, config['bound_issuer'], name);
    return (engine) => {
      const now = Math.floor(Date.now() / 1000);
      const signed = [
        { alg: 'RS256', typ: 'JWT' },
        { ...claims, iat: now, nbf: now, exp: now + 60 },
      ]
        .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
        .join('.');
      const signature = sign('sha256', Buffer.from(signed), privateKey).toString('base64url');
      return survey.secret(engine, `${mount}login`, { role: name, jwt: `${signed}.${signature}` });
    };
  };
}

function claimsFor(role: Fields, issuer: unknown, name: string): Fields {
  const claims: Record<string, unknown> = {};
  const set = (claim: unknown, value: unknown) => {
    if (!claim || !value) return;
    const steps = String(claim).startsWith('/') ? String(claim).slice(1).split('/') : [String(claim)];
    let object = claims;
    for (const step of steps.slice(0, -1)) {
      object[step] = { ...fields(object[step]) };
      object = object[step] as Record<string, unknown>;
    }
    object[steps.at(-1) ?? ''] = value;
  };
  for (const claim of Object.keys(fields(role['claim_mappings']))) set(claim, 'rehearsal');
  for (const claim of ['sub', role['user_claim']]) set(claim, `${NAME}-${name}`);
  set(role['groups_claim'], [NAME]);
  set('iss', issuer);
  set('aud', strings(role['bound_audiences'])[0]);
  set('sub', role['bound_subject']);
  for (const [claim, values] of Object.entries(fields(role['bound_claims']))) {
    const [value] = [values].flat();
    set(claim, typeof value === 'string' && role['bound_claims_type'] === 'glob' ? value.replaceAll('*', 'x') : value);
  }
  return claims;
}

/** Nobody here has a key that the role trusts, so a twin of the role trusts a new certificate with an allowed name. */
function cert({ survey, mount, name, settings }: Role) {
  const { connect } = survey.scope;
  if (!connect) return 'a login needs a client certificate; only its policies were tried';
  return async (first: EngineClient): Promise<Login> => {
    const { allowed_common_names } = settings;
    const subject = strings(allowed_common_names)[0]?.replaceAll('*', 'rehearsal') ?? NAME;
    const { certificate, key } = await selfSigned(subject, '127.0.0.1', 7 * 24 * 3_600_000);
    const token = Object.entries(settings).filter(([field]) => field.startsWith('token_'));
    const twin = `${NAME}-${name}`;
    await first.write(`${mount}certs/${twin}`, { ...Object.fromEntries(token), allowed_common_names, certificate });
    return async () => {
      const client = connect({ cert: certificate, key }).inNamespace(survey.namespace);
      return await survey.secret(client, `${mount}login`, { name: twin }).finally(() => client.close());
    };
  };
}
