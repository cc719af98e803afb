import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** A fake of RabbitMQ's management API, in which the engine creates and deletes users. It records all requests. */
export class Outside {
  readonly asked: string[] = [];
  readonly #server = createServer((request, response) => {
    this.asked.push(`${request.method} ${request.url}`);
    request.resume().once('end', () => response.writeHead(request.method === 'PUT' ? 201 : 204).end());
  });

  async listen(address = '127.0.0.1'): Promise<string> {
    await new Promise<void>((done) => this.#server.listen(0, address, done));
    return `http://${address}:${(this.#server.address() as AddressInfo).port}`;
  }

  revoked(): readonly string[] {
    return this.asked.filter((one) => one.startsWith('DELETE /api/users/'));
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((done) => this.#server.close(done));
  }
}
