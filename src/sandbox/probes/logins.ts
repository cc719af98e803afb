import { generateKeyPairSync, type KeyPairKeyObjectResult, randomUUID, sign } from 'node:crypto';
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
      const prepare = LOGINS[type.replace(/^ns_/, '')]?.({ survey, mount, name, path, settings });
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
        return await same(first, async (engine) => grantOf(await login(engine)));
      };
      survey.add('role', path, trial, { policies });
    }
  }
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

/** The copy is made to trust one more key, which signs the claims that the role is bound to. */
function jwt({ survey, mount, name, settings }: Role) {
  if (settings['role_type'] !== 'jwt')
    return 'an OIDC login needs a browser and the provider; only its policies were tried';
  return async (first: EngineClient): Promise<Login> => {
    signer ??= generateKeyPairSync('rsa', { modulusLength: 2048 });
    const { publicKey, privateKey } = signer;
    const { jwt_validation_pubkeys, jwt_supported_algs, bound_issuer, default_role } =
      (await survey.identities.read(`${mount}config`)) ?? {};
    const algorithms = strings(jwt_supported_algs);
    await first.write(`${mount}config`, {
      jwt_validation_pubkeys: [...strings(jwt_validation_pubkeys), publicKey.export({ type: 'spki', format: 'pem' })],
      jwt_supported_algs: algorithms.length > 0 ? [...algorithms, 'RS256'] : [],
      bound_issuer,
      default_role,
    });
    const claims = claimsFor(settings, bound_issuer, name);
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
