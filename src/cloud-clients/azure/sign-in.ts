import { readFileSync } from 'node:fs';
import { execa } from 'execa';
import * as z from 'zod';
import { type AccessToken, cachedToken, endOfOutput, inTime, textOf, webJson } from '../../lib/index.js';
import { METADATA_ADDRESS, QuorateError, reasonOf } from '../../schema/index.js';

type Variables = Readonly<Record<string, string | undefined>>;

const DEADLINE_MS = 30_000;

const issued = z.object({ access_token: z.string(), expires_in: z.coerce.number() });
const ofCli = z.object({ accessToken: z.string(), expiresOn: z.string(), expires_on: z.number().optional() });

const kept = new Map<string, () => Promise<AccessToken>>();

/**
 * A token of whoever Terraform's provider signs in as.
 *
 * @param subscription chooses the tenant among the logins of the Azure CLI
 * @throws QuorateError `QRT-CLOUD-SIGN-IN`
 */
export async function azureToken(resource: string, subscription?: string): Promise<string> {
  const key = [resource, subscription, process.env['ARM_CLIENT_ID']].join(' ');
  const current = kept.get(key) ?? cachedToken(() => signIn(resource, subscription, process.env));
  kept.set(key, current);
  return (await current()).token;
}

/** A token for Blob Storage. */
export function storageToken(): Promise<string> {
  return azureToken('https://storage.azure.com/', process.env['ARM_SUBSCRIPTION_ID']);
}

/** Reads the provider's variables, in its order: client secret, OpenID Connect, managed identity, Azure CLI. */
export async function signIn(resource: string, subscription: string | undefined, env: Variables): Promise<AccessToken> {
  try {
    const [client, secret] = [valueIn(env, 'ARM_CLIENT_ID'), valueIn(env, 'ARM_CLIENT_SECRET')];
    const proof = secret ? { client_secret: secret } : isOn(env['ARM_USE_OIDC']) ? await assertion(env) : undefined;
    if (proof) return await asApplication(env['ARM_TENANT_ID'], client, { ...proof, scope: `${resource}/.default` });
    return isOn(env['ARM_USE_MSI']) ? await asMachine(resource, client, env) : await asPerson(resource, subscription);
  } catch (cause) {
    throw new QuorateError(
      'QRT-CLOUD-SIGN-IN',
      `cannot sign in to Azure: ${reasonOf(cause)}`,
      'Run `az login`, or set ARM_TENANT_ID, ARM_CLIENT_ID, and ARM_CLIENT_SECRET or ARM_USE_OIDC=true. With a certificate, or in Azure Pipelines, sign the Azure CLI in.',
      { cause },
    );
  }
}

async function asApplication(tenant = '', client = '', form: Readonly<Record<string, string>>): Promise<AccessToken> {
  if (!tenant || !client) throw new Error('ARM_TENANT_ID or ARM_CLIENT_ID is not set');
  const answer = await webJson({
    method: 'POST',
    url: `https://login.microsoftonline.com/${encodeURIComponent(tenant)}/oauth2/v2.0/token`,
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
    body: String(new URLSearchParams({ grant_type: 'client_credentials', client_id: client, ...form })),
    deadlineMs: DEADLINE_MS,
  });
  return tokenIn(answer);
}

/** The pipeline's own token: one that it was given, or one from GitHub Actions. */
async function assertion(env: Variables): Promise<Record<string, string> | undefined> {
  const client_assertion_type = 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer';
  const given = valueIn(env, 'ARM_OIDC_TOKEN');
  if (given) return { client_assertion_type, client_assertion: given };
  const from = env['ARM_OIDC_REQUEST_URL'] || env['ACTIONS_ID_TOKEN_REQUEST_URL'];
  const bearer = env['ARM_OIDC_REQUEST_TOKEN'] || env['ACTIONS_ID_TOKEN_REQUEST_TOKEN'];
  if (!from || !bearer) return undefined;
  const url = new URL(from);
  if (!url.searchParams.has('audience')) url.searchParams.set('audience', 'api://AzureADTokenExchange');
  const headers = { authorization: `Bearer ${bearer}` };
  const answer = await webJson({ url: url.href, headers, deadlineMs: DEADLINE_MS });
  return { client_assertion_type, client_assertion: z.object({ value: z.string() }).parse(answer).value };
}

async function asMachine(resource: string, client: string | undefined, env: Variables): Promise<AccessToken> {
  const query = new URLSearchParams({ 'api-version': '2018-02-01', resource, ...(client && { client_id: client }) });
  const url = `${env['ARM_MSI_ENDPOINT'] || `http://${METADATA_ADDRESS}/metadata/identity/oauth2/token`}?${query}`;
  return tokenIn(await webJson({ url, headers: { metadata: 'true' }, deadlineMs: DEADLINE_MS }));
}

async function asPerson(resource: string, subscription: string | undefined): Promise<AccessToken> {
  const args = ['account', 'get-access-token', '--output', 'json', '--resource', resource];
  const options = { reject: false, stdin: 'ignore', timeout: DEADLINE_MS } as const;
  const asked = execa('az', [...args, ...(subscription ? ['--subscription', subscription] : [])], options);
  const { failed, timedOut, code, stdout, stderr } = await inTime(asked, DEADLINE_MS);
  if (timedOut) throw new Error(`the Azure CLI did not answer within ${DEADLINE_MS / 1000} s`);
  if (failed) throw new Error(code === 'ENOENT' ? 'the Azure CLI is not installed' : endOfOutput(stderr, 2));
  const { accessToken, expires_on: seconds, expiresOn } = ofCli.parse(JSON.parse(stdout));
  // Versions before 2.54 only tell the local time.
  return { token: accessToken, expires: seconds ? seconds * 1_000 : Date.parse(expiresOn) };
}

function tokenIn(answer: unknown): AccessToken {
  const { access_token: token, expires_in: seconds } = issued.parse(answer);
  return { token, expires: Date.now() + seconds * 1_000 };
}

/** The variable, or the content of the file that `NAME_FILE_PATH` names. */
function valueIn(env: Variables, name: string): string | undefined {
  const file = env[`${name}_FILE_PATH`];
  return env[name] || (file && textOf(readFileSync(file), file).trim());
}

function isOn(value = ''): boolean {
  return /^(1|t|true)$/i.test(value);
}
