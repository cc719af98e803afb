import type { EngineClient } from '../../../../src/engine/index.js';

interface Method {
  readonly type: string;
  readonly description: string;
  readonly config?: { readonly default_lease_ttl: number; readonly max_lease_ttl: number };
}

/** The settings of an engine, kept in memory, with the interface of a client. */
export class FakeSettings {
  readonly policies = new Map<string, string>();
  readonly methods = new Map<string, Method>();
  readonly roles = new Map<string, Readonly<Record<string, unknown>>>();
  readonly writes: string[] = [];
  /** Every write, like {@link writes}, but never emptied. */
  told: string[] = [];
  breaksAfter = Number.POSITIVE_INFINITY;
  refuses: Error | null = null;
  forgets = false;
  /** Ids of the nodes that are members now. */
  members: readonly string[] = [];
  private audited = false;
  private issuer = '';

  client(): EngineClient {
    const auditDevice = { 'quorate-file/': { type: 'file', options: { file_path: 'logs/audit.log' } } };
    const fake = {
      audit: {
        list: async () => (this.audited ? auditDevice : {}),
        enable: async () => this.write('audit', () => (this.audited = true)),
      },
      policies: {
        get: async (name: string) => this.policies.get(name) ?? null,
        put: async (name: string, text: string) => this.write(name, () => this.policies.set(name, text)),
        remove: async (name: string) => this.write(name, () => this.policies.delete(name)),
      },
      auth: {
        list: async () => Object.fromEntries(this.methods),
        enable: async (path: string, method: Method) => this.write(path, () => this.methods.set(`${path}/`, method)),
        disable: async (path: string) => this.write(path, () => this.methods.delete(`${path}/`)),
        tune: async (path: string, { description, ...config }: Method & Required<Method>['config']) =>
          this.write(path, () => {
            const { type = '' } = this.methods.get(`${path}/`) ?? {};
            this.methods.set(`${path}/`, { type, description, config });
          }),
      },
      raft: { configuration: async () => this.members.map((node_id) => ({ node_id })) },
      cert: () => ({ role: async (name: string) => this.roles.get(name) ?? null }),
      call: async () => ({}),
      read: async () => ({ issuer: this.issuer }),
      write: async (path: string, body: Readonly<Record<string, unknown>>) =>
        this.write(path, () => {
          if (path === 'identity/oidc/config') this.issuer = String(body['issuer']);
          else this.roles.set(path.slice(path.lastIndexOf('/') + 1), asRead(body));
        }),
    };
    // The settings use nothing else of a client.
    return fake as unknown as EngineClient;
  }

  private write(what: string, change: () => unknown): void {
    if (this.refuses) throw this.refuses;
    if (this.writes.length >= this.breaksAfter) {
      this.writes.length = 0;
      throw new Error('killed');
    }
    this.writes.push(what);
    this.told.push(what);
    if (!this.forgets) change();
  }
}

/** A role as the engine returns it: with empty lists, and times in seconds. */
function asRead(body: Readonly<Record<string, unknown>>) {
  const seconds = (text: unknown) => Number.parseInt(String(text), 10) * (String(text).endsWith('h') ? 3600 : 60);
  return {
    allowed_common_names: [],
    allowed_dns_sans: [],
    allowed_organizational_units: [],
    ...body,
    token_ttl: seconds(body['token_ttl']),
    token_max_ttl: seconds(body['token_max_ttl']),
  };
}
