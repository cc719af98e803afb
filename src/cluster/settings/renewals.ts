import { X509Certificate } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import {
  type EnrolledIdentity,
  isBoundTo,
  namesOfAll,
  RENEWAL_TTL,
  type Renewal,
  renewalOf,
  renewedBy,
  type Signer,
} from '../../custody/index.js';
import { type EngineClient, EngineError } from '../../engine/index.js';
import { CERTIFICATE_MOUNT, machineIdOf, nodeAt, RENEWAL_MOUNT } from '../../schema/index.js';
import { type ClusterSpec, identityOf, membersOf } from '../spec/cluster-spec.js';
import { policySetting } from './policies.js';
import { ifNoMount, roleSetting } from './roles.js';
import type { Setting } from './setting.js';

/**
 * How long an issuer has to be valid after a deploy, out of its year. For that time the nodes of a cluster that nobody
 * deploys go on renewing their certificates, each of which is valid for 90 days.
 */
const LEAST_LEFT_MS = 275 * 24 * 3600_000;

/**
 * What nodes need to renew their own certificates: an issuer under the CA that signs now, whose key never leaves
 * the engine, and for every node a role, a policy and a login that allow exactly its own names. Nothing if the
 * CA was made before there were issuers.
 */
export async function renewalSettings(spec: ClusterSpec, signer: Signer): Promise<readonly Setting[]> {
  const authorities = await signer.authorities();
  const { server } = authorities;
  if (server[0] === undefined || !(await signer.mayHaveIssuers())) return [];
  const nodes = membersOf(spec).map((member) => identityOf(spec, member));
  const renewals = nodes.map((node) => renewalOf(node, authorities));
  return [mount, issuer(spec, signer, server[0], nodes), ...renewals.flatMap(nodeSettings), formerNodes(renewals)];
}

const mount: Setting = {
  what: `issuer ${RENEWAL_MOUNT}`,
  differs: async (engine) => {
    // The mount table may be long, and the issuer's certificate shows the mount just as well.
    if (await issuerOf(engine).catch(() => null)) return null;
    return (await engine.mounts.list())[`${RENEWAL_MOUNT}/`] ? null : 'is not mounted';
  },
  mend: (engine) =>
    engine.mounts.enable(RENEWAL_MOUNT, {
      type: 'pki',
      description: 'nodes have their own keys certified anew',
      config: { max_lease_ttl: RENEWAL_TTL },
    }),
};

/**
 * A change of issuers rewrites the chain and the revocation lists of each one. On slow storage that takes longer than
 * other calls may, and an attempt that is given up leaves one more issuer for the next.
 */
const MANY_WRITES = { deadlineMs: 120_000 };

/**
 * The issuer's key is in the engine's storage, so that anybody who had root on a node may have it. That is why the
 * issuer may sign only for members and wanted nodes, lasts a year, and is replaced when they change. Former issuers and
 * their keys are deleted, so that the next intruder does not find them.
 */
function issuer(spec: ClusterSpec, signer: Signer, authority: string, wanted: readonly EnrolledIdentity[]): Setting {
  const nodes = async (engine: EngineClient) => [...wanted, ...(await outgoingMembers(spec, engine))];
  return {
    what: `issuer ${RENEWAL_MOUNT}`,
    differs: async (engine) => {
      const present = await issuerOf(engine);
      if (present === null) return 'has no certificate';
      const certificate = new X509Certificate(present);
      const above = new X509Certificate(authority);
      if (!certificate.verify(above.publicKey)) return 'is under another CA';
      if (!(await isBoundTo(present, namesOfAll(await nodes(engine))))) return 'is limited to another set of nodes';
      if ((await engine.list(`${RENEWAL_MOUNT}/keys`)).length > 1) return 'still has the keys of former issuers';
      const end = Date.parse(certificate.validTo);
      // An issuer cannot outlast a customer's own CA, and neither could a new one.
      return end - Date.now() < LEAST_LEFT_MS && end < Date.parse(above.validTo) ? 'ends soon' : null;
    },
    mend: async (engine) => {
      const made = await engine.write(`${RENEWAL_MOUNT}/issuers/generate/intermediate/internal`, {
        common_name: `renewals of ${spec.name}`,
        key_type: 'ec',
        key_bits: 256,
      });
      const signed = await signer.signIssuer(String(made.data?.['csr']), await nodes(engine));
      const set = await engine.write(
        `${RENEWAL_MOUNT}/intermediate/set-signed`,
        { certificate: signed.certificate },
        MANY_WRITES,
      );
      const [id] = (set.data?.['imported_issuers'] ?? []) as readonly string[];
      await engine.write(`${RENEWAL_MOUNT}/config/issuers`, { default: id }, MANY_WRITES);
      // Certificates from former issuers stay valid, because nodes show the issuer's certificate with their own.
      for (const [kind, own] of [
        ['issuer', id],
        ['key', String(made.data?.['key_id'])],
      ] as const) {
        const former = (await engine.list(`${RENEWAL_MOUNT}/${kind}s`)).filter((each) => each !== own);
        for (const each of former) await engine.remove(`${RENEWAL_MOUNT}/${kind}/${each}`, MANY_WRITES);
      }
    },
  };
}

/**
 * Members that the stack no longer has, with the names that their roles allow. After a rollback or a held deploy they may
 * serve for months. Members of an adopted cluster have no role.
 */
async function outgoingMembers(spec: ClusterSpec, engine: EngineClient): Promise<EnrolledIdentity[]> {
  const wanted = membersOf(spec).map(({ machine_id }) => machine_id);
  const outgoing = (await engine.raft.configuration()).filter(
    ({ node_id }) => !wanted.includes(node_id) && machineIdOf(node_id) !== undefined,
  );
  const identities = outgoing.map(async ({ node_id: machine_id, address }) => {
    const allowed = (await engine.read(`${RENEWAL_MOUNT}/roles/${machine_id}`))?.['allowed_domains'];
    if (!Array.isArray(allowed)) return [];
    const names = [...(spec.names ?? []), ...allowed.map(String)];
    return [identityOf({ ...spec, names }, { machine_id, address: nodeAt(address) })];
  });
  return (await Promise.all(identities)).flat();
}

async function issuerOf(engine: EngineClient): Promise<string | null> {
  try {
    const certificate = (await engine.read(`${RENEWAL_MOUNT}/cert/ca`))?.['certificate'];
    return typeof certificate === 'string' && certificate !== '' ? certificate : null;
  } catch (error) {
    if (error instanceof EngineError && error.status !== 403) return null;
    throw error;
  }
}

function nodeSettings({ name, policy, login, signer }: Renewal): Setting[] {
  const path = `${RENEWAL_MOUNT}/roles/${signer.name}`;
  return [
    {
      what: `renewal of ${signer.name}`,
      differs: async (engine) => {
        const present = await engine.read(path).catch(ifNoMount);
        if (!present) return 'is not set up';
        const same = Object.entries(signer.body).every(([key, value]) => isDeepStrictEqual(present[key], value));
        return same ? null : 'certifies something else';
      },
      mend: async (engine) => void (await engine.write(path, signer.body)),
    },
    policySetting(name, policy),
    roleSetting({ name, body: login }),
  ];
}

/** Removes the renewals of nodes that are neither wanted nor members: they must not renew what lets them in. */
function formerNodes(renewals: readonly Renewal[]): Setting {
  const former = async (engine: EngineClient) => {
    const wanted = renewals.map(({ name }) => name);
    const others = (await engine.policies.list()).filter((name) => renewedBy(name) && !wanted.includes(name));
    const members = others.length === 0 ? [] : await engine.raft.configuration();
    return others.filter((name) => members.every(({ node_id }) => node_id !== renewedBy(name)));
  };
  return {
    what: 'renewals',
    differs: async (engine) => {
      const names = (await former(engine)).map(renewedBy);
      return names.length === 0 ? null : `are there for ${names.join(', ')}, which no stack declares`;
    },
    mend: async (engine) => {
      for (const name of await former(engine)) {
        await engine.cert(CERTIFICATE_MOUNT).removeRole(name);
        await engine.remove(`${RENEWAL_MOUNT}/roles/${renewedBy(name)}`);
        await engine.policies.remove(name);
      }
    },
  };
}
