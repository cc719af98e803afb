import { AutopilotApi } from './autopilot.js';
import type { EngineWire } from './connections.js';
import { EncryptionKeyApi } from './encryption-key.js';
import type { ShareKind } from './init.js';
import { Kv2Api } from './kv.js';
import { listKeys } from './listing.js';
import { RawApi } from './logical.js';
import { MountsApi } from './mounts.js';
import { NodeClient } from './node-client.js';
import type { CallOptions } from './options.js';
import { enginePath } from './path.js';
import { PluginsApi } from './plugins.js';
import { PoliciesApi } from './policies.js';
import { RekeyApi } from './rekey.js';
import { SystemApi } from './system.js';
import { Transport } from './transport.js';

/** The HTTP API of one node, as the workstation uses it. A change here replaces no machine. */
export class EngineClient extends NodeClient {
  readonly autopilot = new AutopilotApi(this.transport);
  readonly policies = new PoliciesApi(this.transport);
  readonly plugins = new PluginsApi(this.transport);
  /** Mounts of auth methods. */
  readonly auth = new MountsApi(this.transport, 'sys/auth');
  /** Mounts of secrets engines. */
  readonly mounts = new MountsApi(this.transport, 'sys/mounts');
  readonly system = new SystemApi(this.transport);
  readonly encryptionKey = new EncryptionKeyApi(this.transport);
  readonly raw = new RawApi(this.transport);

  static override over(wire: EngineWire, address: string, deadlineMs?: number): EngineClient {
    return new EngineClient(Transport.over(wire, address, deadlineMs));
  }

  /** Returns a client for a namespace, on the same connections. @param path from the root; empty for the root itself */
  inNamespace(path: string): EngineClient {
    return new EngineClient(this.transport.inNamespace(path));
  }

  /** A key-value mount of version 2. */
  kv2(mount: string): Kv2Api {
    return new Kv2Api(this.transport, mount);
  }

  rekey(kind?: ShareKind): RekeyApi {
    return new RekeyApi(this.transport, kind);
  }

  list(path: string, options?: CallOptions): Promise<readonly string[]> {
    return listKeys(this.transport, enginePath(path), options);
  }

  remove(path: string, options?: CallOptions): Promise<void> {
    return this.transport.send({ method: 'DELETE', path: enginePath(path) }, options);
  }
}
