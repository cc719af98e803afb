import { AUDIT_ARCHIVE_DIR, type AuditFile } from '../protocol/index.js';
import { type Bucket, writeUnlessTaken } from './bucket.js';

/**
 * Adds a file to the audit archive, and never replaces one. A file of this name has the same lines.
 *
 * @param prefix of the snapshots' copies
 */
export async function putAuditFile(bucket: Bucket, prefix: string, { name, body }: AuditFile): Promise<void> {
  const key = `${prefix}${AUDIT_ARCHIVE_DIR}${name}`;
  await writeUnlessTaken(bucket, (condition) => bucket.put(key, body, condition));
}
