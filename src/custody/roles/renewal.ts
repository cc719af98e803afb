import { machineIdOf, RENEWAL_MOUNT } from '../../schema/index.js';
import { nodeNames } from '../node-names.js';
import { type Authorities, bundle, type EnrolledIdentity } from '../signer.js';
import { LIFETIME } from '../x509/keys.js';
import type { CertificateRole } from './certificate-roles.js';
import { UNITS } from './role.js';

/** Engine settings that let one node renew its own certificate, and no other node's. */
export interface Renewal {
  /** Name of both the policy and the certificate role. */
  readonly name: string;
  /** HCL. */
  readonly policy: string;
  /** Body of the certificate role with which the node logs in. */
  readonly login: CertificateRole['body'];
  /** Name and body of the PKI role that signs the certificate. */
  readonly signer: { readonly name: string; readonly body: Readonly<Record<string, unknown>> };
}

const POLICY_PREFIX = 'quorate-node-';
const HOUR_MS = 3_600_000;

/**
 * Makes these settings for a node. The PKI role fixes subject, usages and lifetime. The policy lists the exact names
 * that the node may request, because a PKI role cannot limit IP addresses. Only the key is the node's own choice.
 */
export function renewalOf(identity: EnrolledIdentity, authorities: Authorities): Renewal {
  const { machine_id, cluster_name } = identity;
  const { dns, ips } = namesOf(identity);
  const name = `${POLICY_PREFIX}${machine_id}`;
  return {
    name,
    policy: policyOf(machine_id, dns, ips),
    login: {
      certificate: bundle(authorities.server),
      allowed_common_names: [machine_id],
      // Name constraints of the issuing CA apply to DNS names, not to common names, so a DNS name is required.
      allowed_dns_sans: [machine_id],
      allowed_organizational_units: [UNITS.node],
      token_policies: [name],
      token_no_default_policy: true,
      token_type: 'batch',
      token_ttl: '5m',
      token_max_ttl: '5m',
    },
    signer: {
      name: machine_id,
      body: {
        allowed_domains: dns,
        allow_bare_domains: true,
        allow_subdomains: false,
        allow_localhost: true,
        allow_ip_sans: true,
        use_csr_common_name: false,
        use_csr_sans: false,
        server_flag: true,
        client_flag: true,
        key_type: 'ec',
        key_bits: 256,
        key_usage: ['DigitalSignature'],
        ou: [UNITS.node],
        organization: [cluster_name],
        ttl: LIFETIME.server / 1000,
        max_ttl: LIFETIME.server / 1000,
        not_before_duration: 300,
        no_store: true,
      },
    },
  };
}

/** The machine to which a policy with this name belongs; undefined if it is not a renewal policy. */
export function renewedBy(policy: string): string | undefined {
  return policy.startsWith(POLICY_PREFIX) ? machineIdOf(policy.slice(POLICY_PREFIX.length)) : undefined;
}

/** Longest lifetime that the PKI mount may sign, in the engine's format. */
export const RENEWAL_TTL = `${LIFETIME.server / HOUR_MS}h`;

/** The names in the order in which a node requests them. */
function namesOf(identity: EnrolledIdentity): { dns: string[]; ips: string[] } {
  const names = nodeNames(identity);
  const of = (type: string) => names.flatMap((name) => (name.type === type ? [String(name.value)] : [])).toSorted();
  return { dns: of('dns'), ips: of('ip') };
}

function policyOf(id: string, dns: readonly string[], ips: readonly string[]): string {
  const list = (values: readonly string[]) => `["${values.join(',')}"]`;
  return [
    `path "${RENEWAL_MOUNT}/sign/${id}" {`,
    '  capabilities = ["update"]',
    '  allowed_parameters = {',
    '    "csr"         = []',
    `    "common_name" = ${list([id])}`,
    `    "alt_names"   = ${list(dns)}`,
    `    "ip_sans"     = ${list(ips)}`,
    '  }',
    '}',
    '',
  ].join('\n');
}
