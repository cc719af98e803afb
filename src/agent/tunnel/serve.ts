import { generateKeyPairSync } from 'node:crypto';
import { connect, type NetConnectOpts, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import ssh2 from 'ssh2';

/**
 * Carries many connections to this server's ports and sockets over one stream, as the channels of an SSH connection.
 * Nobody is authenticated again: whoever is at the other end is root on this server already.
 */
export function serveTunnel(line: Duplex): void {
  const server = new ssh2.Server({ hostKeys: [hostKey()] }, (client) => {
    client.on('error', () => line.destroy());
    client.on('authentication', (login) => login.accept());
    client.on('tcpip', (accept, reject, { destIP, destPort }) =>
      relay({ host: destIP, port: destPort, noDelay: true }, accept, reject),
    );
    client.on('openssh.streamlocal', (accept, reject, { socketPath }) => relay({ path: socketPath }, accept, reject));
  });
  server.injectSocket(line as Socket);
}

/** The protocol needs one, and nobody checks it. */
function hostKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return privateKey.export({ type: 'sec1', format: 'pem' }).toString();
}

function relay(destination: NetConnectOpts, accept: () => Duplex, reject: () => void): void {
  const socket = connect(destination, () => {
    socket.off('error', reject);
    const channel = accept();
    // The library reports that a channel has closed only once everything was read.
    socket.once('close', () => channel.resume().end()).on('error', () => undefined);
    channel.once('close', () => socket.destroy()).on('error', () => socket.destroy());
    channel.pipe(socket).pipe(channel);
  });
  socket.once('error', reject);
}
