import { once } from 'node:events';
import { chmod, type FileHandle, open, stat } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { dirname, join, resolve } from 'node:path';

/** Where audit devices write in a sandbox on the local host: its own files, and a syslog socket that discards all. */
export class AuditSinks {
  #syslogBytes = 0;
  readonly #clients = new Set<Socket>();
  readonly #syslog = createServer((client) => {
    this.#clients.add(client);
    client.on('error', () => undefined).on('close', () => this.#clients.delete(client));
    client.on('data', ({ length }) => {
      this.#syslogBytes += length;
    });
  });

  private constructor(
    private readonly root: string,
    private readonly devices: FileHandle,
  ) {}

  /** @param root the directory that the engine sees as its root */
  static async open(root: string): Promise<AuditSinks> {
    const sinks = new AuditSinks(root, await open(join(root, 'dev')));
    // Go's syslog client tries a stream after a datagram socket. The descriptor keeps the socket's path short.
    await once(sinks.#syslog.listen(`/proc/self/fd/${sinks.devices.fd}/log`).unref(), 'listening');
    return sinks;
  }

  /** Bytes that a device has written; undefined for one that writes elsewhere. */
  async recorded(type: string, options: Readonly<Record<string, string>>): Promise<number | undefined> {
    if (type === 'syslog') return this.#syslogBytes;
    const path = options['file_path'] ?? options['path'] ?? '';
    if (type !== 'file' || /^(stdout$|discard$|\/dev\/)/i.test(path)) return undefined;
    const file = resolve('/', path);
    // Engines give directories the mode of the file, so that only root can enter them.
    let directory = this.root;
    for (const name of dirname(file).split('/')) {
      directory = join(directory, name);
      await chmod(directory, 0o700).catch(() => undefined);
    }
    return (await stat(join(this.root, file)).catch(() => undefined))?.size ?? 0;
  }

  async close(): Promise<void> {
    for (const client of this.#clients) client.destroy();
    await new Promise((closed) => this.#syslog.close(closed));
    await this.devices.close();
  }
}
