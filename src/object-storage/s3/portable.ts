// Middleware with which one client works on Amazon S3 and on other servers. See docs/guides/s3-services.md.
import { createHash } from 'node:crypto';
import { IncomingMessage } from 'node:http';
import type { S3Client } from '@aws-sdk/client-s3';

interface Request {
  readonly method: string;
  readonly headers: Record<string, string>;
  readonly body?: unknown;
}

/**
 * Adds `Content-MD5` to every object and part that is sent from memory. It is the only checksum that all servers accept
 * and verify: SeaweedFS ignores `x-amz-checksum-*`, and Cloudflare R2 rejects a request that has both.
 */
export function addContentMd5(client: S3Client): void {
  client.middlewareStack.add(
    (next) => (call) => {
      const { body, headers } = call.request as Request;
      if (body instanceof Uint8Array) headers['content-md5'] = createHash('md5').update(body).digest('base64');
      return next(call);
    },
    { step: 'build' },
  );
}

/** MinIO closes the connection after it has rejected a write, without announcing that. The next request would fail. */
export function closeAfterRejectedWrite(client: S3Client): void {
  client.middlewareStack.add(
    (next) => async (call) => {
      const result = await next(call);
      const { statusCode, body } = result.response as { statusCode: number; body?: unknown };
      if ((call.request as Request).method === 'PUT' && statusCode >= 400 && body instanceof IncomingMessage) {
        const { socket } = body;
        body.once('end', () => socket.destroy());
      }
      return result;
    },
    // Before the SDK reads the body.
    { step: 'deserialize', priority: 'low' },
  );
}
