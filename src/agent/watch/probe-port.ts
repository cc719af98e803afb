import { connect, type Socket } from 'node:net';
import { connect as connectTls, createSecureContext, type SecureContext } from 'node:tls';
import type { PathFailure } from '../../protocol/index.js';

/** Fills packets of the largest size, also where the network has jumbo frames. */
const PADDING = 'x'.repeat(10_000);
/** Needs no token, and is neither audited nor rate-limited. */
const REQUEST = `GET /v1/sys/health HTTP/1.0\r\nUser-Agent: quorate-agent\r\nX-Quorate-Padding: ${PADDING}\r\n\r\n`;
/** Rejected before the engine takes a lock. */
const PING = 'DELETE /v1/sys/health HTTP/1.0\r\nUser-Agent: quorate-agent\r\n\r\n';
const MOST_CHARACTERS = 16 * 1024;

export interface ProbeTarget {
  readonly host: string;
  readonly port: number;
  /** `tcp` only connects. The others ask for the engine's health. */
  readonly protocol: 'tcp' | 'http' | 'https';
  /** Whether to send a request that even a blocked engine answers, instead. @default false */
  readonly takesNoLock?: boolean;
}

export interface ProbeResult {
  readonly failure: PathFailure | null;
  /** The status code of the health check. */
  readonly code?: number;
  /** Only an unsealed engine reports it. */
  readonly clusterId?: string | undefined;
}

let secureContext: SecureContext | undefined;

/** Tries a port on a new connection. Never rejects. */
export function probePort(target: ProbeTarget, deadlineMs: number): Promise<ProbeResult> {
  const { host, port, protocol, takesNoLock } = target;
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    let stream: Socket = socket;
    const end = (result: ProbeResult) => {
      clearTimeout(deadline);
      stream.destroy();
      resolve(result);
    };
    const deadline = setTimeout(() => end({ failure: socket.connecting ? 'dropped' : 'stalled' }), deadlineMs).unref();
    const failed = ({ code = '' }: NodeJS.ErrnoException) => end({ failure: failureOf(code) });
    socket.on('error', failed).once('connect', () => {
      // An engine does the handshakes of its cluster port one at a time, so this connection must not keep it waiting.
      if (protocol === 'tcp') return end({ failure: null });
      if (protocol === 'https') {
        // Nothing secret is sent, and certificates have checks of their own.
        secureContext ??= createSecureContext({ ca: [] });
        stream = connectTls({ socket, secureContext, rejectUnauthorized: false }).on('error', failed);
      }
      let answer = '';
      stream.on('data', (piece) => {
        answer += piece;
        if (answer.length > MOST_CHARACTERS) end({ failure: 'foreign' });
      });
      stream.once('end', () => end(resultOf(answer))).write(takesNoLock ? PING : REQUEST);
    });
  });
}

function failureOf(code: string): PathFailure {
  if (code.startsWith('ERR_SSL') || code === 'EPROTO') return 'foreign';
  return ['ECONNREFUSED', 'ECONNRESET', 'EPIPE'].includes(code) ? 'refused' : 'dropped';
}

function resultOf(answer: string): ProbeResult {
  const code = /^HTTP\/1\.\d (\d{3})/.exec(answer)?.[1];
  if (code === undefined) return { failure: answer === '' ? 'refused' : 'foreign' };
  return { failure: null, code: Number(code), clusterId: /"cluster_id":"([^"]+)"/.exec(answer)?.[1] };
}
