import { json } from 'node:stream/consumers';
import { httpRequest } from '../../lib/http.js';
import { proxyAgent } from '../../lib/proxy-agent.js';
import { addedCas, systemCas } from '../../lib/trusted-cas.js';
import {
  discoveryDocument,
  OUTBOUND_LIMIT_MS,
  type OutboundReply,
  type OutboundRequest,
  reasonOf,
} from '../../protocol/index.js';

const MAX_BYTES = 256 * 1024;

/** `POST /v1/outbound`: one GET with the engine's proxy and CAs, without credentials or redirects. */
export async function testOutbound({ url, ca }: OutboundRequest): Promise<OutboundReply> {
  // Engines trust the system's CAs, whereas Node.js has its own list.
  const bundle = [addedCas(), systemCas()].join('\n').trim() || undefined;
  const agent = proxyAgent();
  const signal = AbortSignal.timeout(OUTBOUND_LIMIT_MS);
  try {
    const response = await httpRequest({
      url,
      signal,
      agent: agent ?? false,
      ca: ca ?? bundle,
    });
    const document = await json(limited(response)).catch(() => signal.throwIfAborted());
    return { status: response.statusCode ?? 0, discovery: discoveryDocument.safeParse(document).data };
  } catch (error) {
    if (signal.aborted) return { failure: `no response within ${OUTBOUND_LIMIT_MS / 1_000} s` };
    // A name with several addresses fails with one error for each, and no message.
    return { failure: reasonOf(error instanceof AggregateError ? error.errors[0] : error) };
  } finally {
    agent?.destroy();
  }
}

async function* limited(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let size = 0;
  for await (const chunk of chunks) {
    size += chunk.byteLength;
    if (size > MAX_BYTES) return;
    yield chunk;
  }
}
