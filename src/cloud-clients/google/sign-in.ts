import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { type AccessToken, cachedToken, textOf, webJson } from '../../lib/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import { impersonated, SCOPE } from './impersonation.js';

type Variables = Readonly<Record<string, string | undefined>>;

const DEADLINE_MS = 30_000;

const current = cachedToken(() => signIn(process.env));

/** A token of whoever Terraform's provider signs in as. @throws QuorateError `QRT-CLOUD-SIGN-IN` */
export async function googleToken(): Promise<string> {
  return (await current()).token;
}

/** Reads from an API of Google Cloud. @throws WebRefusal */
export async function googleApi(service: string, path: string): Promise<unknown> {
  const headers = { authorization: `Bearer ${await googleToken()}` };
  return await webJson({ url: `https://${service}.googleapis.com/${path}`, headers, deadlineMs: DEADLINE_MS });
}

/** Reads the provider's variables, in its order: a token, credentials, the application default credentials. */
export async function signIn(env: Variables): Promise<AccessToken> {
  try {
    const given = env['GOOGLE_OAUTH_ACCESS_TOKEN'];
    const own = given ? { token: given, expires: 0 } : await byLibrary(env);
    const account = env['GOOGLE_IMPERSONATE_SERVICE_ACCOUNT'];
    return account ? await impersonated(account, own.token) : own;
  } catch (cause) {
    // Without the cause: the library's errors hold their request, and the credentials in it.
    throw new QuorateError(
      'QRT-CLOUD-SIGN-IN',
      `cannot sign in to Google Cloud: ${reasonOf(cause)}`,
      'Run `gcloud auth application-default login`, or set GOOGLE_APPLICATION_CREDENTIALS or GOOGLE_CREDENTIALS.',
    );
  }
}

async function byLibrary(env: Variables): Promise<AccessToken> {
  const { GoogleAuth } = await import('google-auth-library');
  const named = env['GOOGLE_CREDENTIALS'] || env['GOOGLE_CLOUD_KEYFILE_JSON'] || env['GCLOUD_KEYFILE_JSON'];
  // With a project the library does not search for one, which would ask gcloud and the metadata server.
  const options = { scopes: SCOPE, projectId: '-', ...(named && { credentials: credentialsIn(named) }) };
  const client = await new GoogleAuth(options).getClient();
  const { token } = await client.getAccessToken();
  if (!token) throw new Error('the credentials give no token');
  return { token, expires: client.credentials.expiry_date ?? 0 };
}

/** The variable has the JSON itself, or the path of a file with it. No error quotes it. */
function credentialsIn(named: string): object {
  try {
    const isJson = named.trimStart().startsWith('{');
    return JSON.parse(isJson ? named : textOf(readFileSync(named.replace(/^~/, homedir()))));
  } catch {
    throw new Error('GOOGLE_CREDENTIALS is neither JSON nor the path of a file with JSON');
  }
}
