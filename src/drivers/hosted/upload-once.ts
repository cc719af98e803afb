// Terraform creates a cluster's machines at the same time, in one provider process. The operator's link is usually much
// slower than the one between the servers, so one server gets the archives and passes them on.
import type { Archive, Staging } from './staging.js';

interface Waiting {
  readonly staging: Staging;
  /** With null if it has not received them. */
  readonly resolve: (archives: readonly Archive[] | null) => void;
}

/** For each upload in progress, the servers that wait for it. */
const uploads = new Map<string, Waiting[]>();

/**
 * Gets archives into a staging directory: from a server that is receiving them now, or else from the workstation.
 *
 * @param key the same for the same archives
 * @param upload uploads them to that directory
 */
export async function uploadOnce(
  key: string,
  staging: Staging,
  upload: () => Promise<readonly Archive[]>,
): Promise<readonly Archive[]> {
  const queue = uploads.get(key);
  if (queue !== undefined) {
    const received = await new Promise<readonly Archive[] | null>((resolve) => queue.push({ staging, resolve }));
    return received ?? (await uploadOnce(key, staging, upload));
  }
  const waiting: Waiting[] = [];
  uploads.set(key, waiting);
  try {
    const archives = await upload().finally(() => uploads.delete(key));
    const pass = async (to: Waiting) => to.resolve((await to.staging.download(archives, staging)) ? archives : null);
    if (waiting.length > 0) await staging.serve(archives, () => Promise.all(waiting.map(pass)));
    return archives;
  } finally {
    for (const { resolve } of waiting) resolve(null);
  }
}
