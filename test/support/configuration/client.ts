import { Agent, fetch } from 'undici';

/** The fields of the engine's answers that the tests read. */
export interface Answer {
  readonly data: Record<string, string>;
  readonly auth: { readonly client_token: string; readonly policies: readonly string[] };
  readonly lease_id: string;
  /** Of an OpenID provider. */
  readonly code: string;
  readonly state: string;
}

/** A client that knows the cluster as an application does: by the load balancer's address and its authority. */
export class Client {
  constructor(
    readonly address: string,
    readonly ca: string,
    readonly token = '',
  ) {}

  /** The client of whoever has logged in with this answer. */
  as({ auth }: Answer): Client {
    return new Client(this.address, this.ca, auth.client_token);
  }

  /** Reads a path, or writes the body to it. Throws with status and errors when it is refused. */
  async call(path: string, body?: object): Promise<Answer> {
    const dispatcher = new Agent({ connect: { ca: this.ca } });
    try {
      const reply = await fetch(`${this.address}/v1/${path}`, {
        dispatcher,
        headers: { 'X-Vault-Token': this.token },
        ...(body && { method: 'POST', body: JSON.stringify(body) }),
      });
      const text = await reply.text();
      if (!reply.ok) throw new Error(`${reply.status} for ${path}: ${text}`);
      return JSON.parse(text || '{}');
    } finally {
      await dispatcher.close();
    }
  }
}
