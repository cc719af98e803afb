import * as z from 'zod';
import { QuorateError } from '../schema/index.js';
import { issueForEngine, issueForNode, issueForReviews, issueForRole } from './issue.js';
import type { RoleName } from './roles/role.js';
import { type Authorities, type EnrolledIdentity, noAuthority, type Signer } from './signer.js';
import type { WorkingStore } from './working/working-store.js';
import { authorityCertificate, certified, chainTailOf, mayHaveIssuers } from './x509/authority.js';
import type { SignedCertificate } from './x509/end-certificate.js';
import type { SignCa } from './x509/issued-chain.js';
import type { AuthorityKind, SigningAuthority } from './x509/keys.js';
import { remoteSigner } from './x509/remote-key.js';

const NAME = 'distant-authorities';
const stored = z.object({ server: authorityCertificate, client: authorityCertificate });

/** Keys in a key service that never hands them out, by the names that an operator gave them. */
export interface DistantKeys {
  publicKey(name: string): Promise<Uint8Array>;
  sign(name: string, bytes: Uint8Array): Promise<Uint8Array>;
}

/**
 * A signer whose CA keys are in a key service and cannot be exported. A reader of the credential store, which holds only
 * the CA certificates, cannot sign, and the service logs every signature.
 */
export class KmsSigner implements Signer {
  constructor(
    private readonly working: WorkingStore,
    private readonly environment: string,
    private readonly keys: () => Promise<DistantKeys>,
    /** Name of each CA's key. */
    private readonly names: Readonly<Record<AuthorityKind, string>>,
    /** @default Date.now */
    private readonly clock: () => number = Date.now,
    /**
     * Has an external CA certify the server CA.
     * @default the server CA is a root
     */
    private readonly vouch?: SignCa,
  ) {}

  async prepare(): Promise<void> {
    await this.working.ensure(NAME, stored, async () => ({
      server: await certified('server', this.environment, await this.signer('server'), this.clock(), this.vouch),
      client: await certified('client', this.environment, await this.signer('client'), this.clock()),
    }));
  }

  async authorities(): Promise<Authorities> {
    const { server, client } = await this.certificates();
    const { certificate, chain, anchor } = server;
    return { server: [certificate], client: [client.certificate], anchors: anchor === null ? [] : [chain, anchor] };
  }

  signServer(csr: string, identity: EnrolledIdentity): Promise<SignedCertificate> {
    return issueForNode(() => this.authority('server'), csr, identity, this.clock());
  }

  async mayHaveIssuers(): Promise<boolean> {
    return await mayHaveIssuers((await this.certificates()).server);
  }

  signIssuer(csr: string, nodes: readonly EnrolledIdentity[]): Promise<SignedCertificate> {
    return issueForEngine(() => this.authority('server'), csr, { environment: this.environment, nodes }, this.clock());
  }

  addAuthorities(): Promise<void> {
    return Promise.reject(this.fixedKeys());
  }

  signWithNewest(): Promise<void> {
    return Promise.reject(this.fixedKeys());
  }

  dropOldAuthorities(): Promise<void> {
    return Promise.reject(this.fixedKeys());
  }

  signClient(role: RoleName, publicKey: string): Promise<SignedCertificate> {
    return issueForRole(() => this.authority('client'), role, publicKey, this.clock());
  }

  signReviewer(publicKey: string): Promise<SignedCertificate> {
    return issueForReviews(() => this.authority('client'), publicKey, this.clock());
  }

  private fixedKeys(): QuorateError {
    return new QuorateError(
      'QRT-FIXED-AUTHORITIES',
      `the CAs of ${this.environment} use keys in a key service, where a rollover cannot create new ones`,
      'Nothing was changed. A rollover works where the credential store holds the keys.',
    );
  }

  private async authority(kind: AuthorityKind): Promise<SigningAuthority> {
    const authority = (await this.certificates())[kind];
    return { certificate: authority.certificate, chainTail: chainTailOf(authority), ...(await this.signer(kind)) };
  }

  private async signer(kind: AuthorityKind) {
    const keys = await this.keys();
    const name = this.names[kind];
    return await remoteSigner({ publicKey: await keys.publicKey(name), sign: (bytes) => keys.sign(name, bytes) });
  }

  private async certificates(): Promise<z.infer<typeof stored>> {
    const found = await this.working.read(NAME, stored);
    if (found) return found;
    throw noAuthority(this.working.location);
  }
}
