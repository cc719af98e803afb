// How S3-compatible services differ from Amazon's, as handlers in front of an emulator.
import type { Answer, Handler } from '../aws/trouble.js';

export function s3Error(status: number, code: string, message = '', headers = {}): Answer {
  return { status, headers, body: `<Error><Code>${code}</Code><Message>${message}</Message></Error>` };
}

/**
 * Ceph and DigitalOcean Spaces return quoted ETags, and compare `If-Match` with the unquoted one:
 * https://github.com/slatedb/slatedb/issues/1818
 */
export const unquotedEtags: Handler = (question, pass) => {
  const etag = question.headers['if-match'];
  return pass(etag ? { ...question, headers: { ...question.headers, 'if-match': `"${etag}"` } } : question);
};

/** Cloudflare R2 (https://developers.cloudflare.com/r2/platform/limits). Here, deletions and rejected conditions count as writes too. */
export function oneWritePerSecond(): Handler {
  const written = new Map<string, number>();
  return async (question, pass) => {
    const [key = ''] = question.path.split('?');
    if (/[?&]versions\b/.test(question.path)) return s3Error(501, 'NotImplemented');
    if (['PUT', 'DELETE'].includes(question.method)) {
      if (performance.now() < (written.get(key) ?? -Infinity) + 1_000) return s3Error(429, 'TooManyRequests');
      written.set(key, performance.now());
    }
    return await pass(question);
  };
}

export function withoutEncryption(rejection: Answer): Handler {
  return async (question, pass) =>
    question.headers['x-amz-server-side-encryption'] ? rejection : await pass(question);
}
