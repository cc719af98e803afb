import * as z from 'zod';
import { tryParseJson } from '../../lib/json.js';
import { dataOf, listOf } from './answer.js';
import { authOf, type TokenGrant } from './auth.js';
import { MfaRequired } from './errors.js';
import { orNull } from './listing.js';
import type { CallOptions } from './options.js';
import { enginePath, segment } from './path.js';
import type { Transport } from './transport.js';

const names = listOf(z.string());

const roleBody = dataOf(
  z.object({
    certificate: z.string(),
    allowed_common_names: names,
    allowed_dns_sans: names,
    allowed_uri_sans: names,
    allowed_organizational_units: names,
    display_name: z.string(),
    token_policies: names,
    token_no_default_policy: z.boolean(),
    /** Seconds. */
    token_ttl: z.number(),
    /** Seconds. */
    token_max_ttl: z.number(),
    token_type: z.string(),
  }),
);
export type CertRoleState = z.infer<typeof roleBody>;

/** A login that is subject to MFA is answered with 200, no token, and the names of the login enforcements. */
const mfaDemand = z
  .object({ auth: z.object({ mfa_requirement: z.object({ mfa_constraints: z.record(z.string(), z.unknown()) }) }) })
  .transform(({ auth }) => Object.keys(auth.mfa_requirement.mfa_constraints));

/** The `cert` auth method at the path `mount`. */
export class CertAuthApi {
  constructor(
    private readonly transport: Transport,
    private readonly mount = 'cert',
  ) {}

  /** Null when there is no role of this name. */
  role(name: string, options?: CallOptions): Promise<CertRoleState | null> {
    return orNull(this.transport.json({ method: 'GET', path: this.path('certs', name) }, roleBody, options));
  }

  removeRole(name: string, options?: CallOptions): Promise<void> {
    return this.transport.send({ method: 'DELETE', path: this.path('certs', name) }, options);
  }

  /** Logs in with the connection's client certificate and exactly this role. Needs no token. @throws MfaRequired */
  async login(name: string, options?: CallOptions): Promise<TokenGrant> {
    const request = { method: 'POST', path: this.path('login'), body: { name } } as const;
    const text = await this.transport.text(request, options);
    const demand = mfaDemand.safeParse(tryParseJson(text));
    if (demand.success) throw new MfaRequired(request.path, demand.data);
    return this.transport.parse(request, { status: 200, text }, authOf);
  }

  private path(kind: 'certs' | 'login', name?: string): string {
    return `auth/${enginePath(this.mount)}/${kind}${name === undefined ? '' : `/${segment(name)}`}`;
  }
}
