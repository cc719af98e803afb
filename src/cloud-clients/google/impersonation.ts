import * as z from 'zod';
import type { AccessToken } from '../../lib/cached-token.js';
import { webJson } from '../../lib/web-request.js';

export const SCOPE = 'https://www.googleapis.com/auth/cloud-platform';

const issued = z.object({ accessToken: z.string(), expireTime: z.string() });

/** A token of a service account, for a caller with the role Service Account Token Creator on it. It lasts an hour. */
export async function impersonated(account: string, callersToken: string): Promise<AccessToken> {
  const answer = await webJson({
    method: 'POST',
    url: `https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/${account}:generateAccessToken`,
    headers: { authorization: `Bearer ${callersToken}` },
    content: { scope: [SCOPE] },
    deadlineMs: 20_000,
  });
  const { accessToken: token, expireTime } = issued.parse(answer);
  return { token, expires: Date.parse(expireTime) };
}
