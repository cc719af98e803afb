import { readFileSync } from 'node:fs';
import type { Node } from '../../../src/agent/node.js';
import type { EngineAnswer } from '../../../src/engine/client/answer.js';
import type { EngineRequest } from '../../../src/engine/client/transport.js';
import { fakeNode } from './fake-node.js';
import { CONFIGURATION } from './machine.js';

const TOKEN = 'hvs.made-of-a-quorum-of-shares';
const OTP = 'o'.repeat(TOKEN.length);
const REQUIRED = 2;

/**
 * The endpoints that Vault 2 changed, and nothing else of it: `sys/generate-root` and `sys/rekey` answer 403 without a
 * token, unless the configuration that the engine read last names them.
 */
export class VaultTwo {
  readonly node: Node;
  readonly token = TOKEN;
  /** Every request, with its status. */
  readonly heard: string[] = [];
  /** Whether the engine still answers SIGHUP. */
  reloads = true;
  #open = '';
  #shares = 0;
  #nonce = '';

  constructor() {
    const { node } = fakeNode({ answer: async (request: EngineRequest) => this.answer(request) });
    this.node = node;
    node.memory.update({ configuration: { ...CONFIGURATION, engine: { name: 'vault', version: '2.2.2' } } });
    Object.assign(node.supervisor, { reload: async () => this.reload() });
  }

  /** Endpoints that a stranger without a token reaches now. */
  get open(): string {
    return this.#open;
  }

  reload(): void {
    if (!this.reloads) return;
    const text = readFileSync(this.node.home.configuration, 'utf8');
    this.#open = /^enable_unauthenticated_access = \["(.+)"\]$/m.exec(text)?.[1] ?? '';
  }

  /** What a caller without a token is answered. */
  answer({ method, path, body }: EngineRequest): EngineAnswer {
    const isOpen = this.#open !== '' && path.startsWith(`sys/${this.#open}`);
    const status = isOpen ? 200 : 403;
    this.heard.push(`${method} ${path} ${status}`);
    if (!isOpen) return { status, text: '{"errors":["permission denied"]}' };
    if (method === 'PUT' && path === 'sys/generate-root/attempt') this.#nonce = 'n-1';
    if (path === 'sys/generate-root/update' && (body as { nonce: string }).nonce === this.#nonce) this.#shares += 1;
    const complete = this.#shares === REQUIRED;
    const encoded = Buffer.from(Buffer.from(TOKEN).map((byte, index) => byte ^ OTP.charCodeAt(index)));
    const attempt = {
      started: this.#nonce !== '',
      nonce: this.#nonce,
      progress: this.#shares,
      required: REQUIRED,
      complete,
      encoded_token: complete ? encoded.toString('base64') : '',
      ...(method === 'PUT' && path.endsWith('/attempt') && { otp: OTP }),
    };
    return { status, text: JSON.stringify(attempt) };
  }
}
