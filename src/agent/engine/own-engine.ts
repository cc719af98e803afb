import { readFileSync } from 'node:fs';
import { NodeClient } from '../../engine/client/node-client.js';
import { hostPortOf, type IdentityDocument } from '../../protocol/index.js';
import type { AgentHome } from '../home.js';

/**
 * The API client for the node's own engine, which authenticates with a certificate that only this agent has. It is
 * reused, because every client costs a TLS context of its own, and replaced when the CAs change.
 */
export class OwnEngine {
  private client: NodeClient | undefined;

  constructor(
    private readonly home: AgentHome,
    private readonly identity: IdentityDocument,
  ) {}

  get(): NodeClient {
    const { doorCertificate, doorKey } = this.home.tls;
    this.client ??= this.connect(doorCertificate, doorKey);
    return this.client;
  }

  /** A client with the machine's own certificate, with which a member logs in to the cluster. Close it after use. */
  asMember(): NodeClient {
    const { certificate, key } = this.home.tls;
    return this.connect(certificate, key);
  }

  /** A client of another member's engine, without a certificate of ours. Close it after use. */
  at(address: string): NodeClient {
    return new NodeClient({ address: urlOf(address), tls: { ca: readFileSync(this.home.tls.serverCa, 'utf8') } });
  }

  /** Drops the client and its connections; the next use makes a new one. */
  async forget(): Promise<void> {
    const { client } = this;
    this.client = undefined;
    await client?.close();
  }

  private connect(certificate: string, key: string): NodeClient {
    return new NodeClient({
      address: urlOf(this.identity.address),
      tls: {
        ca: readFileSync(this.home.tls.serverCa, 'utf8'),
        cert: readFileSync(certificate, 'utf8'),
        key: readFileSync(key, 'utf8'),
      },
    });
  }
}

function urlOf(address: string): string {
  return `https://${hostPortOf(address, 'api')}`;
}
