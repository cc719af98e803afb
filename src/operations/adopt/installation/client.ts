import type { Duplex } from 'node:stream';
import { streamOver } from '../../../channel/index.js';
import { HostShell } from '../../../drivers/index.js';
import { EngineClient } from '../../../engine/index.js';
import { quotedWord } from '../../../lib/index.js';
import { type Host, TUNNEL_GREETING, UNREDIRECTED_GID } from '../../../schema/index.js';
import type { InstalledApi } from './installation.js';

/** Needs nothing but bash on the server, and no port forwarding. Ends when either side does. */
const RELAY = `exec 3<>"/dev/tcp/$0/$1" || exit
printf %s "$2"
cat <&3 &
cat <&0 >&3 &
wait -n
kill $(jobs -p) 2>/dev/null`;

/** Shell text that prints `accepted` if a TCP connection is accepted within this many seconds, and else nothing. */
export function connectionTest(host: string, port: number, seconds: number): string {
  const connect = `timeout ${seconds} bash -c ': <> "/dev/tcp/$0/$1"' ${quotedWord(host)} ${port}`;
  return `if ${connect} 2>/dev/null; then echo accepted; fi`;
}

/** A TCP connection that the server opens. No node redirects it, unless it is opened `asClient`. */
export function connectFrom(shell: HostShell, host: string, port: number, { asClient = false } = {}): Promise<Duplex> {
  const words = [RELAY, host, `${port}`, TUNNEL_GREETING].map(quotedWord).join(' ');
  const group = asClient ? '' : `setpriv --regid ${UNREDIRECTED_GID} --clear-groups `;
  return streamOver(shell.spawn(`exec ${group}bash -c ${words}`));
}

/** A client that verifies an installation's certificate on these connections. @param name of the server, without TLS */
export function clientOver(
  dial: () => Promise<Duplex>,
  { port, tls }: InstalledApi,
  name: string,
  token?: string,
): EngineClient {
  return new EngineClient({
    address: tls ? `https://${tls.servername}:${port}` : `http://${name}:${port}`,
    allowHttp: true,
    ...(tls && { tls: { ca: tls.ca } }),
    dial,
    token: () => token,
    slowness: 3,
  });
}

/**
 * A client of the existing process on a server, through SSH. It reaches that process also while a node redirects its
 * port. The caller closes it.
 *
 * @param server a shell, or what is needed to log in
 */
export function installationClient(
  server: HostShell | { readonly host: Host; readonly project: string },
  api: InstalledApi,
  token?: string,
): EngineClient {
  const relay = (shell: HostShell) => connectFrom(shell, api.host, api.port);
  const dial = () =>
    server instanceof HostShell ? relay(server) : HostShell.on(server.host, { project: server.project }, relay);
  return clientOver(dial, api, server.host.address, token);
}
