// Cloudflare R2, Backblaze B2 and Hetzner Object Storage, as handlers in front of a real server. They reject every
// operation and every `x-amz-` header for which no source was found.
import { randomUUID } from 'node:crypto';
import type { Answer, Handler, Question } from '../aws/trouble.js';
import { oneWritePerSecond, s3Error } from './s3-dialects.js';

const SIGNATURE = ['x-amz-date', 'x-amz-content-sha256', 'x-amz-user-agent'];
const ENCRYPTION = 'x-amz-server-side-encryption';
const BYPASS = 'x-amz-bypass-governance-retention';
const CHECKSUMS = ['x-amz-checksum-mode', 'x-amz-checksum-crc32', 'x-amz-sdk-checksum-algorithm'];
const SUBRESOURCES = ['versions', 'versionId', 'versioning', 'lifecycle', 'policy', 'uploads', 'uploadId', 'list-type'];
const OBJECTS = ['GET', 'HEAD', 'PUT', 'DELETE', 'GET list-type', 'GET lifecycle', 'PUT lifecycle'];
const MULTIPART = ['POST uploads', 'PUT uploadId', 'POST uploadId', 'DELETE uploadId'];
const VERSIONS = ['GET versions', 'GET versionId', 'DELETE versionId', 'PUT versioning'];

/** For example `PUT` or `GET versions`. */
function operationOf({ method, path }: Question): string {
  const query = new URLSearchParams(path.split('?')[1]);
  return [method, ...SUBRESOURCES.filter((name) => query.has(name))].join(' ');
}

function unknownHeader({ headers }: Question, known: readonly string[]): string | undefined {
  return Object.keys(headers).find((name) => name.startsWith('x-amz-') && ![...SIGNATURE, ...known].includes(name));
}

/**
 * Cloudflare R2.
 *
 * - Operations, headers and the region: https://developers.cloudflare.com/r2/api/s3/api/
 * - Version ids in replies, without versioning: https://developers.cloudflare.com/r2/platform/release-notes/ (2022-09-06)
 * - One write per second and key: https://developers.cloudflare.com/r2/platform/limits/
 * - The 501 for a header or an operation: https://github.com/jhaals/yopass/issues/3657
 * - The 501 for the SHA-256 of a part: https://github.com/Alos-no/Cloudflare.NET/pull/43
 * - No `Content-MD5` together with another checksum: users' reports of the message below.
 */
export function cloudflareR2(): Handler {
  const limited = oneWritePerSecond();
  return async (question, pass) => {
    const { headers } = question;
    const operation = operationOf(question);
    if (!/\/(auto|us-east-1)\/s3\//.test(headers.authorization ?? '')) return s3Error(400, 'InvalidRegionName');
    if (![...OBJECTS, ...MULTIPART].includes(operation)) return s3Error(501, 'NotImplemented', 'not implemented');
    const header = unknownHeader(question, operation === 'PUT' ? [...CHECKSUMS, 'x-amz-checksum-sha256'] : CHECKSUMS);
    if (header) return s3Error(501, 'NotImplemented', `Header '${header}' not implemented`);
    if (headers['content-md5'] && (headers['x-amz-checksum-crc32'] || headers['x-amz-checksum-sha256']))
      return s3Error(400, 'InvalidRequest', 'You can only specify one non-default checksum at a time.');
    const answer = MULTIPART.includes(operation) ? await pass(question) : await limited(question, pass);
    return answer === 'cut' ? answer : { ...answer, headers: { ...answer.headers, 'x-amz-version-id': randomUUID() } };
  };
}

/** The capability of an application key that an operation needs on Backblaze B2. */
const CAPABILITIES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(['GET', 'HEAD', 'GET versionId'].map((operation) => [operation, 'readFiles'])),
  ...Object.fromEntries(['PUT', 'DELETE', ...MULTIPART].map((operation) => [operation, 'writeFiles'])),
  'GET list-type': 'listFiles',
  'GET versions': 'listFiles',
  'DELETE versionId': 'deleteFiles',
  'GET lifecycle': 'readBucketLifecycleRules',
  'PUT lifecycle': 'writeBucketLifecycleRules',
  'PUT versioning': 'writeBuckets',
};

/**
 * Backblaze B2, for a key with these capabilities. Its buckets always have versioning.
 *
 * - Operations, encryption, and no policies: https://www.backblaze.com/docs/cloud-storage-s3-compatible-api
 * - Capabilities: https://www.backblaze.com/docs/cloud-storage-s3-compatible-app-keys
 * - The 501 for conditional writes, and CRC32: https://github.com/sathinduga/obsidian-s3-sync-and-backup/pull/84
 * - The 400 for a header: https://github.com/iterate-ch/cyberduck/issues/16107
 * - Lifecycle rules: https://www.backblaze.com/apidocs/s3-put-lifecycle-configuration
 */
export function backblazeB2(capabilities: readonly string[] = Object.values(CAPABILITIES)): Handler {
  return async (question, pass) => {
    const { headers, body } = question;
    const operation = operationOf(question);
    const capability = CAPABILITIES[operation];
    if (capability === undefined || headers['if-match'] || headers['if-none-match'])
      return s3Error(501, 'NotImplemented', 'A header you provided implies functionality that is not implemented');
    if (!capabilities.includes(capability)) return s3Error(403, 'AccessDenied', 'not entitled');
    const header = unknownHeader(question, [
      ...CHECKSUMS,
      BYPASS,
      ...(headers[ENCRYPTION] === 'AES256' ? [ENCRYPTION] : []),
    ]);
    if (header) return s3Error(400, 'InvalidArgument', `Unsupported header '${header}' received for this API call.`);
    return (operation === 'PUT lifecycle' && unpairedRule(String(body))) || (await pass(question));
  };
}

/** A rule that expires objects needs one that expires delete markers, with the same prefix, and the other way round. */
function unpairedRule(xml: string): Answer | undefined {
  const prefixesWith = (element: string) =>
    (xml.match(/<Rule>.*?<\/Rule>/gs) ?? [])
      .filter((rule) => rule.includes(`<${element}>`))
      .map((rule) => `/${/<Prefix>(.*?)</.exec(rule)?.[1] ?? ''}`)
      .sort()
      .join();
  if (prefixesWith('Days') === prefixesWith('ExpiredObjectDeleteMarker')) return undefined;
  return s3Error(400, 'MalformedXML', 'no ExpiredObjectDeleteMarker rule with the exact same prefix');
}

/**
 * Hetzner Object Storage, in front of Ceph, on which it runs. Ceph itself compares `If-Match` without quotes, has no
 * conditional writes with versioning, and gives a bucket's owner full access.
 *
 * - Operations, and encryption only with a customer's key: https://docs.hetzner.com/storage/object-storage/supported-actions
 * - Keys and policies: https://docs.hetzner.com/storage/object-storage/faq/s3-credentials
 * - Conditions and checksums: docs/releases/storage-compat-2026-09.md in https://github.com/TheOrcDev/videorc
 * - The 400 for a checksum in a trailer: https://github.com/home-assistant/core/issues/144015
 */
export const hetzner: Handler = async (question, pass) => {
  if (![...OBJECTS, ...MULTIPART, ...VERSIONS, 'PUT policy'].includes(operationOf(question)))
    return s3Error(501, 'NotImplemented');
  if (question.headers['x-amz-trailer']) return s3Error(400, 'XAmzContentSHA256Mismatch');
  const known = [...CHECKSUMS, 'x-amz-checksum-sha256', BYPASS];
  return unknownHeader(question, known) ? s3Error(400, 'InvalidArgument') : await pass(question);
};
