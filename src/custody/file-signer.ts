import { X509Certificate } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { QuorateError } from '../schema/index.js';
import { issueForEngine, issueForNode, issueForReviews, issueForRole } from './issue.js';
import type { RoleName } from './roles/role.js';
import { type Authorities, type EnrolledIdentity, noAuthority, type Signer } from './signer.js';
import type { WorkingStore } from './working/working-store.js';
import { createAuthority, mayHaveIssuers, opened, type StoredAuthority, storedAuthority } from './x509/authority.js';
import type { SignedCertificate } from './x509/end-certificate.js';
import type { SignCa } from './x509/issued-chain.js';

const NAME = 'authorities';

/** The first CA of each list signs; the others are only trusted. */
const storedAuthorities = z.object({
  server: z.tuple([storedAuthority], storedAuthority),
  client: z.tuple([storedAuthority], storedAuthority),
  /** The server CAs of a lost store, without their keys. While `serving`, clients may trust no others. */
  lost: z.object({ certificates: z.array(z.string()), serving: z.boolean() }).optional(),
});
type StoredAuthorities = z.infer<typeof storedAuthorities>;

/**
 * A signer that keeps the CA keys in the credential store: for labs, and for environments without KMS signing keys.
 *
 * @example
 * const signer = new FileSigner(working, 'lab');
 * await signer.prepare();
 * const { certificate } = await signer.signServer(csr, identity);
 */
export class FileSigner implements Signer {
  constructor(
    private readonly working: WorkingStore,
    /** Name of the environment, which is part of the CAs' names. */
    private readonly environment: string,
    /**
     * Returns milliseconds since the epoch.
     * @default Date.now
     */
    private readonly clock: () => number = Date.now,
    /**
     * Has an external CA certify the server CA.
     * @default the server CA is a root
     */
    private readonly vouch?: SignCa,
  ) {}

  async prepare(): Promise<void> {
    await this.working.ensure(NAME, storedAuthorities, async () => ({
      server: [await createAuthority('server', this.environment, this.clock(), this.vouch)],
      client: [await createAuthority('client', this.environment, this.clock())],
    }));
  }

  /** Creates CAs that succeed these, whose keys are lost. They certify no node before {@link signWithNewest}. */
  async succeed(former: readonly string[]): Promise<void> {
    await this.prepare();
    const lost = { certificates: [...former], serving: true };
    await this.keep({ lost, ...(await this.stored()) });
  }

  /** The server CAs with their keys, for {@link resume}; null while clients may trust only a lost one. Secret. */
  async serverAuthorities(): Promise<unknown> {
    const { server, lost } = await this.stored();
    return lost?.serving ? null : server;
  }

  /** Continues with these server CAs. The client CA is new, so that no copy of the old store can log in. */
  async resume(server: unknown): Promise<void> {
    await this.working.ensure(NAME, storedAuthorities, async () => ({
      server: storedAuthorities.shape.server.parse(server),
      client: [await createAuthority('client', this.environment, this.clock())],
    }));
  }

  async authorities(): Promise<Authorities> {
    const { server, client, lost } = await this.stored();
    return {
      server: [...server.map((one) => one.certificate), ...(lost?.certificates ?? [])],
      client: client.map((one) => one.certificate),
      anchors: server.flatMap(({ chain, anchor }) => (anchor === null ? [] : [chain, anchor])),
    };
  }

  signServer(csr: string, identity: EnrolledIdentity): Promise<SignedCertificate> {
    const authority = async () => {
      const { server, lost } = await this.stored();
      if (lost?.serving) throw caKeyLost(this.environment);
      return await opened(server[0]);
    };
    return issueForNode(authority, csr, identity, this.clock());
  }

  async mayHaveIssuers(): Promise<boolean> {
    const { server, lost } = await this.stored();
    // Until the rollover, nodes renew with the issuer that the lost CA has signed.
    return !lost?.serving && (await mayHaveIssuers(server[0]));
  }

  signIssuer(csr: string, nodes: readonly EnrolledIdentity[]): Promise<SignedCertificate> {
    const authority = async () => opened((await this.stored()).server[0]);
    return issueForEngine(authority, csr, { environment: this.environment, nodes }, this.clock());
  }

  async addAuthorities(): Promise<void> {
    const { server, client } = await this.stored();
    if (server.length > 1) return;
    await this.keep({
      server: [server[0], await createAuthority('server', this.environment, this.clock(), this.vouch)],
      client: [client[0], await createAuthority('client', this.environment, this.clock())],
    });
  }

  async signWithNewest(): Promise<void> {
    const { server, client, lost } = await this.stored();
    const trusted = lost && { lost: { ...lost, serving: false } };
    await this.keep({ server: newestFirst(server), client: newestFirst(client), ...trusted });
  }

  async dropOldAuthorities(): Promise<void> {
    const { server, client } = await this.stored();
    await this.keep({ server: [newestFirst(server)[0]], client: [newestFirst(client)[0]] });
    await this.working.forgetEarlier(NAME);
  }

  signClient(role: RoleName, publicKey: string): Promise<SignedCertificate> {
    return issueForRole(async () => opened((await this.stored()).client[0]), role, publicKey, this.clock());
  }

  signReviewer(publicKey: string): Promise<SignedCertificate> {
    return issueForReviews(async () => opened((await this.stored()).client[0]), publicKey, this.clock());
  }

  /** Writes the CAs and reads them back, because the next signature depends on what is really stored. */
  private async keep(authorities: StoredAuthorities): Promise<void> {
    await this.working.write(NAME, authorities);
    if (isDeepStrictEqual(await this.stored(), authorities)) return;
    throw new QuorateError(
      'QRT-WORKING-STORE',
      `the CAs were written to ${this.working.location}, but reading them back gave other content`,
      'Check that nobody else changes this store, then run the command again.',
    );
  }

  private async stored(): Promise<StoredAuthorities> {
    const stored = await this.working.read(NAME, storedAuthorities);
    if (stored) return stored;
    throw noAuthority(this.working.location);
  }
}

/** The error for certifying a node between the rebuild of a store and the rollover that follows it. */
export function caKeyLost(environment: string): QuorateError {
  return new QuorateError(
    'QRT-CA-KEY-LOST',
    `the key of the CA that clients of ${environment} trust was lost with its store, so no node can get a certificate`,
    `Give clients the CA file that \`quorate env ${environment}\` prints, then run \`quorate certs rollover ${environment}\`.`,
  );
}

type Pair = [StoredAuthority, ...StoredAuthority[]];

function newestFirst(authorities: Pair): Pair {
  const begin = ({ certificate }: StoredAuthority) => Date.parse(new X509Certificate(certificate).validFrom);
  const [newest = authorities[0], ...older] = authorities.toSorted((a, b) => begin(b) - begin(a));
  return [newest, ...older];
}
