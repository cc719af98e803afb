import type { Authorities, Signer } from './signer.js';

/** A signer without keys, for jobs that plan or review: they need to recognize certificates, not to sign them. */
export class KnownAuthorities implements Signer {
  readonly prepare = nothing;
  readonly signServer = nothing;
  readonly signIssuer = nothing;
  readonly signClient = nothing;
  readonly signReviewer = nothing;
  readonly addAuthorities = nothing;
  readonly signWithNewest = nothing;
  readonly dropOldAuthorities = nothing;

  constructor(
    private readonly known: Authorities,
    private readonly issuers: boolean,
  ) {}

  async authorities(): Promise<Authorities> {
    return this.known;
  }

  async mayHaveIssuers(): Promise<boolean> {
    return this.issuers;
  }
}

function nothing(): Promise<never> {
  return Promise.reject(new Error('the planning role has no CA key'));
}
