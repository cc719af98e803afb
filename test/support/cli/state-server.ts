import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import * as z from 'zod';

const lockInfo = z.looseObject({ ID: z.string() });

/** Keeps one Terraform state and its lock. */
export interface StateServer {
  readonly url: string;
  /** The newest state, or null. */
  state(): Record<string, unknown> | null;
  /** Who holds the lock, by its id; null when nobody does. The test may take it in somebody's name. */
  holder: string | null;
  close(): void;
}

/**
 * A server for Terraform's `http` backend, on a port of this computer.
 * https://developer.hashicorp.com/terraform/language/backend/http
 */
export async function serveState(): Promise<StateServer> {
  let kept: string | null = null;
  const server = createServer((request, response) => void answer(request, response));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const sent = await text(request);
    const end = (status: number, body?: string | null) => void response.writeHead(status).end(body ?? undefined);
    switch (request.method) {
      case 'GET':
        return end(kept === null ? 404 : 200, kept);
      case 'POST': {
        const id = new URL(request.url ?? '', states.url).searchParams.get('ID');
        if (id === null || id !== states.holder) return end(409);
        kept = sent;
        return end(200);
      }
      case 'LOCK':
        if (states.holder !== null) return end(423, JSON.stringify({ ID: states.holder }));
        states.holder = lockInfo.parse(JSON.parse(sent)).ID;
        return end(200);
      case 'UNLOCK':
        states.holder = null;
        return end(200);
      default:
        return end(405);
    }
  }

  const states: StateServer = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/state`,
    state: () => (kept === null ? null : JSON.parse(kept)),
    holder: null,
    close: () => void server.close(),
  };
  return states;
}
