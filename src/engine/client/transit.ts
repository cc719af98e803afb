import type { CallOptions } from './options.js';
import { enginePath, segment } from './path.js';
import type { Transport } from './transport.js';

/** Keys of a transit mount. */
export class TransitApi {
  constructor(
    private readonly transport: Transport,
    private readonly mount = 'transit',
  ) {}

  /** Creates the key. An existing key is left unchanged. */
  createKey(name: string, options?: CallOptions): Promise<void> {
    const path = `${enginePath(this.mount)}/keys/${segment(name)}`;
    return this.transport.send({ method: 'POST', path, body: { type: 'aes256-gcm96' } }, options);
  }
}
