import { isDeepStrictEqual } from 'node:util';
import type { CertificateRole } from '../../custody/index.js';
import { type CertRoleState, type EngineClient, EngineError } from '../../engine/index.js';
import { CERTIFICATE_MOUNT } from '../../schema/index.js';
import type { Setting } from './setting.js';

/** The mount for Quorate's own certificate logins. */
export const loginMount: Setting = {
  what: `auth method ${CERTIFICATE_MOUNT}`,
  differs: async (engine) => ((await engine.auth.list())[`${CERTIFICATE_MOUNT}/`] ? null : 'is missing'),
  mend: (engine) =>
    engine.auth.enable(CERTIFICATE_MOUNT, {
      type: 'cert',
      description: 'logins by certificate: operators, nodes, observers',
    }),
};

/** A role for certificate logins: which CAs and names it accepts, and which policies it gives. */
export function roleSetting({ name, body }: { readonly name: string } & Pick<CertificateRole, 'body'>): Setting {
  return {
    what: `role ${name}`,
    differs: async (engine) => {
      const present = await engine.cert(CERTIFICATE_MOUNT).role(name).catch(ifNoMount);
      if (present === null) return 'is missing';
      return isAsDeclared(present, body) ? null : 'needs an update';
    },
    mend: async (engine) => void (await engine.write(`auth/${CERTIFICATE_MOUNT}/certs/${name}`, body)),
  };
}

/**
 * The role of all nodes, limited to those that are wanted or are members now. So the certificate of a node that is gone
 * opens nothing. Nor does a new one from a former issuer, which can sign only for the nodes of its time.
 *
 * During a rollout the old nodes can still log in. They are dropped only when the next rollout begins, so that a deploy
 * without changes writes nothing.
 */
export function nodesRoleSetting({ name, body }: CertificateRole, nodes: readonly string[]): Setting {
  const allowedNow = async (engine: EngineClient) =>
    (await engine.cert(CERTIFICATE_MOUNT).role(name).catch(ifNoMount))?.allowed_dns_sans ?? [];
  const role = (allowed_dns_sans: readonly string[]) => roleSetting({ name, body: { ...body, allowed_dns_sans } });
  return {
    what: `role ${name}`,
    differs: async (engine) => {
      const allowed = await allowedNow(engine);
      const others = await role(allowed).differs(engine);
      return (
        others ?? (nodes.every((node) => allowed.includes(node)) ? null : 'does not know all nodes by their names')
      );
    },
    mend: async (engine) => {
      const members = (await engine.raft.configuration()).map(({ node_id }) => node_id);
      await role([...new Set([...nodes, ...members])].toSorted()).mend(engine);
    },
  };
}

function isAsDeclared(present: CertRoleState, body: CertificateRole['body']): boolean {
  return (
    present.certificate.trim() === body.certificate.trim() &&
    isDeepStrictEqual(present.allowed_common_names, body.allowed_common_names ?? []) &&
    isDeepStrictEqual(present.allowed_dns_sans, body.allowed_dns_sans ?? []) &&
    isDeepStrictEqual(present.allowed_organizational_units, body.allowed_organizational_units ?? []) &&
    isDeepStrictEqual(present.token_policies, body.token_policies) &&
    present.token_no_default_policy === body.token_no_default_policy &&
    present.token_type === body.token_type &&
    present.token_ttl === secondsOf(body.token_ttl) &&
    present.token_max_ttl === secondsOf(body.token_max_ttl)
  );
}

/** Without the mount there is no role either. */
export function ifNoMount(error: unknown): null {
  if (error instanceof EngineError && error.status === 404) return null;
  throw error;
}

/** Lifetimes of roles are written in whole minutes and hours. */
function secondsOf(text: string): number {
  return Number.parseInt(text, 10) * (text.endsWith('h') ? 3600 : 60);
}
