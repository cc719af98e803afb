import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { EC2Client } from '@aws-sdk/client-ec2';
import { SignatureV4 } from '@smithy/signature-v4';
import { createWebSocketStream, WebSocket } from 'ws';
import { proxyAgent } from '../../lib/index.js';
import { awsFailure } from './aws-error.js';
import { type AwsLocation, clientSettings } from './client-settings.js';
import type { ConnectEndpoint } from './tunnel.js';

const OPEN_MS = 15_000;

const SERVICE = 'ec2-instance-connect';
const SSH_PORT = '22';
/** Each connection gets an address of its own, which is used at once. */
const EXPIRES_SECONDS = 60;

export async function tunnelThrough(
  location: AwsLocation,
  endpoint: ConnectEndpoint,
  address: string,
): Promise<Duplex> {
  try {
    return await webSocketStream(await tunnelAddress(location, endpoint, address));
  } catch (error) {
    throw awsFailure(`reach ${address} through ${endpoint.id}`, location.region, error);
  }
}

/** Address of a tunnel to port 22 of a machine, signed with the caller's credentials. */
export async function tunnelAddress(
  location: AwsLocation,
  { id, dnsName }: ConnectEndpoint,
  address: string,
): Promise<URL> {
  // The client sends nothing: it only knows where to find the credentials and which hash function to use.
  const { credentials, sha256 } = new EC2Client(clientSettings(location)).config;
  const signer = new SignatureV4({ service: SERVICE, region: location.region, credentials, sha256 });
  const query = { instanceConnectEndpointId: id, privateIpAddress: address, remotePort: SSH_PORT };
  const request = {
    method: 'GET',
    protocol: 'wss:',
    hostname: dnsName,
    path: '/openTunnel',
    query,
    headers: { host: dnsName },
  };
  const { query: signed = {} } = await signer.presign(request, { expiresIn: EXPIRES_SECONDS });
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(signed)) if (typeof value === 'string') parameters.set(name, value);
  return new URL(`wss://${dnsName}/openTunnel?${parameters}`);
}

/** A WebSocket as a stream of bytes. @throws Error when it does not open within 15 seconds */
export async function webSocketStream(address: URL): Promise<Duplex> {
  const agent = address.protocol === 'wss:' ? proxyAgent() : undefined;
  const socket = new WebSocket(address, { agent, perMessageDeflate: false });
  // A failure closes the stream, also while it has no reader.
  const stream = createWebSocketStream(socket).on('error', () => undefined);
  // After a reset, the library only ends the stream. SSH fails its open requests when the stream closes.
  stream.once('end', () => stream.destroy());
  const signal = AbortSignal.timeout(OPEN_MS);
  try {
    await once(socket, 'open', { signal });
    return stream;
  } catch (cause) {
    stream.destroy();
    const failure = signal.aborted ? `did not open a tunnel in ${OPEN_MS / 1_000} s` : 'opened no tunnel';
    throw new Error(`${address.host} ${failure}`, { cause });
  }
}
