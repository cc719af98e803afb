import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import type { EngineClient } from '../../engine/index.js';
import { reasonOf } from '../../schema/index.js';
import { type Fields, must, NAME, same, strings, type Trial, withNewSwitches } from './check.js';
import type { Survey } from './survey.js';
import { expanded, isTemplate, type Person, unusualFirst } from './templates.js';

/** Certificates are real, so they live for a minute, and their keys are dropped. */
const TTL = '1m';
const NO_SUCH_NAME = 'rehearsal.invalid';
/** How many entities try one role with templates. */
const MOST_PEOPLE = 10;

/** How a role is asked for a certificate. */
interface Issuing {
  readonly role: string;
  readonly settings: Fields;
  /** The endpoints with which clients use it. The first one is called. */
  readonly endpoints: readonly [string, ...string[]];
  /** Its settings that can have templates. */
  readonly templates: readonly string[];
  /** Requests that the role may accept from this entity, the likeliest first. */
  requests(person: Person | undefined): Fields[];
  describe(data: Fields): Fields;
}

/** The CA of a PKI mount issues, and so does each role. */
export async function probePki(survey: Survey, mount: string): Promise<void> {
  const permitted = await permittedDomains(survey.engine, mount);
  const open = [...permitted.map((domain) => `rehearsal.${domain.replace(/^\./, '')}`), NO_SUCH_NAME];
  survey.add('certificate', mount, async (first) => {
    await first.write(`${mount}roles/${NAME}`, { allow_any_name: true, key_type: 'ec', key_bits: 256, no_store: true });
    const body = { common_name: open[0], ttl: TTL };
    return async (engine) => describeX509((await survey.secret(engine, `${mount}issue/${NAME}`, body)).data ?? {});
  });
  await eachRole(survey, mount, (name, settings) => {
    if (settings['not_after']) return 'its certificates have a fixed end, and would live longer than a minute';
    const [domains, uris] = [strings(settings['allowed_domains']), strings(settings['allowed_uri_sans'])];
    const key = settings['key_type'] === 'any' ? { key_type: 'ec', key_bits: 256 } : {};
    return {
      endpoints: [`${mount}issue/${name}`, `${mount}sign/${name}`],
      templates: [...domains, ...uris].filter(isTemplate),
      requests: (person) => {
        // An entity's own names come first.
        const filled = (all: readonly string[]) =>
          [...all.filter(isTemplate), ...all.filter((one) => !isTemplate(one))].flatMap(
            (one) => expanded(one, person) ?? [],
          );
        const names = filled(domains).flatMap((one) =>
          one.includes('*') ? [one.replaceAll('*', 'rehearsal')] : [`rehearsal.${one}`, one],
        );
        const uri_sans = filled(uris)
          .slice(0, 4)
          .map((one) => one.replaceAll('*', 'rehearsal'));
        return [...(uri_sans.length > 0 ? [{ uri_sans }] : []), {}].flatMap((more) =>
          [...names.slice(0, 6), ...open, ...(uris.length + domains.length === 0 ? ['localhost'] : [])].map(
            (common_name) => ({ common_name, ...key, ...more }),
          ),
        );
      },
      describe: describeX509,
    };
  });
}

function describeX509({ certificate, issuing_ca, ca_chain }: Fields): Fields {
  if (typeof certificate !== 'string') return {};
  const [leaf, issuer] = [new X509Certificate(certificate), new X509Certificate(String(issuing_ca))];
  must(leaf.verify(issuer.publicKey), 'the CA did not sign what was issued');
  return {
    subject: leaf.subject,
    issuer: issuer.fingerprint256,
    'alternative names': leaf.subjectAltName,
    'extended key usage': leaf.keyUsage,
    'issuer and OCSP URLs': leaf.infoAccess,
    'key type': leaf.publicKey.asymmetricKeyType,
    'length of the chain': [ca_chain ?? []].flat().length,
  };
}

/** The DNS names to which the name constraints of a mount's CA, or of one above it, restrict it. */
async function permittedDomains(engine: EngineClient, mount: string): Promise<string[]> {
  const chain = await engine.read(`${mount}cert/ca_chain`).catch(() => null);
  const [{ AsnConvert }, { Certificate, NameConstraints, id_ce_nameConstraints }] = await Promise.all([
    import('@peculiar/asn1-schema'),
    import('@peculiar/asn1-x509'),
  ]);
  const pems = String(chain?.['certificate']).match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return pems.flatMap((pem) => {
    try {
      const { extensions } = AsnConvert.parse(new X509Certificate(pem).raw, Certificate).tbsCertificate;
      const found = extensions?.find(({ extnID }) => extnID === id_ce_nameConstraints);
      const subtrees = found && AsnConvert.parse(found.extnValue, NameConstraints).permittedSubtrees;
      return [...(subtrees ?? [])].flatMap(({ base }) => base.dNSName || []);
    } catch {
      return [];
    }
  });
}

/** Each role of an SSH mount signs a public key, whose private key was never kept. */
export async function probeSsh(survey: Survey, mount: string): Promise<void> {
  await eachRole(survey, mount, (name, settings) => {
    if (settings['key_type'] !== 'ca') return 'it issues one-time passwords for a host outside the sandbox';
    const cert_type = settings['allow_user_certificates'] ? 'user' : 'host';
    const field = cert_type === 'user' ? 'allowed_users' : 'allowed_domains';
    const allowed = [String(settings[field] ?? ''), String(settings['default_user'] ?? '')];
    const lengths = Object(settings['allowed_user_key_lengths']) as Fields;
    const public_key = sshKey(Object.keys(lengths).some((type) => type.includes('ed25519')) ? {} : lengths);
    return {
      endpoints: [`${mount}sign/${name}`, `${mount}issue/${name}`],
      templates: allowed.filter(isTemplate),
      requests: (person) => {
        const own = allowed
          .flatMap((text) => text.split(','))
          .filter((one) => isTemplate(one) === (person !== undefined));
        const names = own
          .flatMap((one) => strings(expanded(one, person)))
          .map((one) => one.replaceAll('*', 'rehearsal'));
        const principals = cert_type === 'host' ? names.flatMap((one) => [`rehearsal.${one}`, one]) : names;
        // All at once is the strictest question; without any, the role's default applies.
        const attempts = [principals.join(','), ...principals.slice(0, 4), ...(person ? [] : [''])];
        return attempts.map((valid_principals) => ({
          public_key,
          cert_type,
          ...(valid_principals && { valid_principals }),
        }));
      },
      describe: ({ signed_key }) => ({ certificate: String(signed_key).split(' ', 1)[0] }),
    };
  });
}

/** A public key in the format of OpenSSH: RSA if the role lists lengths for it, else Ed25519. */
function sshKey(lengths: Fields): string {
  const bits = Number([lengths['rsa'] ?? lengths['ssh-rsa']].flat()[0]);
  const pair = Number.isNaN(bits)
    ? generateKeyPairSync('ed25519')
    : generateKeyPairSync('rsa', { modulusLength: bits || 2048 });
  const { x, e = '', n = '' } = pair.publicKey.export({ format: 'jwk' });
  const bytes = (text: string) => Buffer.from(text, 'base64url');
  const type = x ? 'ssh-ed25519' : 'ssh-rsa';
  const parts = [Buffer.from(type), ...(x ? [bytes(x)] : [bytes(e), Buffer.concat([Buffer.of(0), bytes(n)])])];
  const framed = parts.flatMap((part) => [Buffer.of(0, 0, part.length >> 8, part.length & 0xff), part]);
  return `${type} ${Buffer.concat(framed).toString('base64')}`;
}

async function eachRole(
  survey: Survey,
  mount: string,
  issuingOf: (name: string, settings: Fields) => string | Omit<Issuing, 'role' | 'settings'>,
): Promise<void> {
  for (const name of await survey.names('role', `${mount}roles`)) {
    const role = `${mount}roles/${name}`;
    survey.add('role', role, async (first) => {
      const settings = (await first.read(role)) ?? {};
      const issuing = issuingOf(name, settings);
      if (typeof issuing === 'string') throw new Error(issuing);
      return await issues(survey, first, { role, settings, ...issuing });
    });
  }
}

/** A role issues for the names that it lists, and with templates for the entities that may use it. */
async function issues(survey: Survey, first: EngineClient, issuing: Issuing): Promise<Trial> {
  const { identities } = survey;
  const { role, settings, endpoints, templates } = issuing;
  const trials = new Map<string, Trial>();
  let refusal: unknown;
  const attempt = async (
    who: string,
    person: Person | undefined,
    clientIn: (engine: EngineClient) => Promise<EngineClient>,
  ) => {
    for (const request of issuing.requests(person)) {
      const ask = async (engine: EngineClient) =>
        issuing.describe(
          (await survey.secret(await clientIn(engine), endpoints[0], { ...request, ttl: TTL })).data ?? {},
        );
      try {
        return void trials.set(who, await same(first, ask));
      } catch (error) {
        refusal ??= error;
      }
    }
  };
  await attempt('', undefined, async (engine) => engine);
  if (templates.length > 0) {
    refusal = undefined;
    const values = (person: Person) => templates.map((text) => expanded(text, person));
    const people = identities.people.filter((person) => templates.some((text) => expanded(text, person) !== undefined));
    const policy = `${NAME}-${role.replace(/\W/g, '-').toLowerCase()}`;
    await first.policies.put(policy, `path ${JSON.stringify(endpoints[0])} { capabilities = ["update"] }`);
    for (const person of unusualFirst(people, (one) => values(one).join(''))) {
      if (trials.size > MOST_PEOPLE) break;
      const own = await identities.clientOf(first, await identities.holderOf(person));
      if (!(await identities.capabilities(first, own, endpoints)).flat().includes('update')) continue;
      const who = `as ${String(person.entity['name'])}: `;
      await attempt(who, person, (engine) => identities.clientOf(engine, { policies: [policy], person }));
    }
  }
  if (trials.size === 0) throw refusal ?? new Error('no entity that may use it has values for its templates');
  return async (engine) => {
    for (const [who, trial] of trials) {
      await trial(engine).catch((error: unknown) =>
        withNewSwitches(new Error(`${who}${reasonOf(error)}`, { cause: error }), engine, new Map([[role, settings]])),
      );
    }
  };
}
