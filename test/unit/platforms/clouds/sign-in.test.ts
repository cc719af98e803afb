import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { signIn as toAzure } from '../../../../src/cloud-clients/azure/sign-in.js';
import { signIn as toGoogle } from '../../../../src/cloud-clients/google/sign-in.js';
import { playAzure } from '../../../support/clouds/azure/azure.js';
import { DEPLOYER, SUBSCRIPTION, TENANT } from '../../../support/clouds/azure/world.js';
import { playGoogle } from '../../../support/clouds/google/google.js';
import { reachedHere } from '../../../support/clouds/here.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

async function fileWith(content: string | Buffer, name = 'file'): Promise<string> {
  const file = join(await temporaryDir(), name);
  writeFileSync(file, content, { mode: 0o700 });
  return file;
}

/** As Windows PowerShell writes files. */
const inUtf16 = (text: string) => Buffer.from(`\uFEFF${text}\r\n`, 'utf16le');

describe('signing in to Azure as Terraform does', () => {
  const cloud = playAzure();
  reachedHere(cloud);
  const application = { ARM_TENANT_ID: TENANT, ARM_CLIENT_ID: DEPLOYER.client };
  const signIn = (env: Record<string, string>) => toAzure('https://management.azure.com/', SUBSCRIPTION, env);
  const known = async (env: Record<string, string>) => cloud.world.tokens.get((await signIn(env)).token);
  const deployer = { principal: DEPLOYER.client, audience: 'https://management.azure.com' };

  /** A server on loopback that answers with JSON. */
  async function serving(answer: (url: URL, headers: Record<string, unknown>) => object): Promise<string> {
    const server = createServer(({ url = '', headers }, response) =>
      response.end(JSON.stringify(answer(new URL(url, 'http://here'), headers))),
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => server.close().closeAllConnections());
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  }

  test('takes a client secret, also from a file', async () => {
    expect(await known({ ...application, ARM_CLIENT_SECRET: DEPLOYER.secret })).toEqual(deployer);
    for (const content of [`${DEPLOYER.secret}\r\n`, inUtf16(DEPLOYER.secret)])
      expect(await known({ ...application, ARM_CLIENT_SECRET_FILE_PATH: await fileWith(content) })).toEqual(deployer);
  });

  test('takes the token of a run of GitHub Actions', async () => {
    const url = await serving(({ searchParams }, { authorization }) => ({
      value:
        authorization === 'Bearer of-the-run' && searchParams.get('audience') === 'api://AzureADTokenExchange'
          ? DEPLOYER.secret
          : '',
    }));
    const run = {
      ACTIONS_ID_TOKEN_REQUEST_URL: `${url}?api-version=2.0`,
      ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'of-the-run',
    };
    expect(await known({ ...application, ...run, ARM_USE_OIDC: 'true' })).toEqual(deployer);
  });

  test('takes a managed identity', async () => {
    const url = await serving(({ searchParams }, { metadata }) => ({
      access_token: `${metadata} ${searchParams.get('client_id')}`,
      expires_in: '3599',
    }));
    expect((await signIn({ ARM_USE_MSI: 'true', ARM_MSI_ENDPOINT: url, ARM_CLIENT_ID: 'one' })).token).toBe('true one');
  });

  test('else asks the Azure CLI for the tenant of the subscription', async () => {
    const az = await fileWith(
      '#!/bin/sh\necho "{\\"accessToken\\":\\"$*\\",\\"expiresOn\\":\\"\\",\\"expires_on\\":7}"',
      'az',
    );
    const { PATH } = process.env;
    onTestFinished(() => void vi.stubEnv('PATH', PATH));
    vi.stubEnv('PATH', join(az, '..'));
    expect(await signIn({})).toEqual({
      token: expect.stringContaining(`--subscription ${SUBSCRIPTION}`),
      expires: 7_000,
    });
    vi.stubEnv('PATH', await temporaryDir());
    await expect(signIn({})).rejects.toMatchObject({
      code: 'QRT-CLOUD-SIGN-IN',
      message: expect.stringContaining('not installed'),
    });
  });

  test('does not repeat a wrong secret', async () => {
    const error = await signIn({ ...application, ARM_CLIENT_SECRET: 'a-wrong-one' }).catch(String);
    expect(error).toMatch(/QRT-CLOUD-SIGN-IN.*AADSTS7000215.*\n.*az login/);
    expect(error).not.toContain('a-wrong-one');
  });
});

describe('signing in to Google Cloud as Terraform does', () => {
  const cloud = playGoogle();
  reachedHere(cloud);
  const { GOOGLE_CREDENTIALS = '' } = cloud.variables;
  const known = async (env: Record<string, string>) => cloud.world.tokens.get((await toGoogle(env)).token);

  test('takes a token, or credentials as JSON or as a file', async () => {
    expect((await toGoogle({ GOOGLE_OAUTH_ACCESS_TOKEN: 'given', GOOGLE_CREDENTIALS })).token).toBe('given');
    expect(await known({ GOOGLE_CREDENTIALS })).toMatch(/^deployer@/);
    expect(await known({ GOOGLE_CREDENTIALS: await fileWith(GOOGLE_CREDENTIALS) })).toMatch(/^deployer@/);
    expect(await known({ GOOGLE_CREDENTIALS: await fileWith(inUtf16(GOOGLE_CREDENTIALS)) })).toMatch(/^deployer@/);
  });

  test('impersonates a service account', async () => {
    expect(await known({ GOOGLE_CREDENTIALS, GOOGLE_IMPERSONATE_SERVICE_ACCOUNT: 'other@example.com' })).toBe(
      'other@example.com',
    );
  });

  test('does not repeat credentials that are cut off', async () => {
    const error = await toGoogle({ GOOGLE_CREDENTIALS: GOOGLE_CREDENTIALS.slice(0, 400) }).catch(String);
    expect(error).toMatch(
      /^QRT-CLOUD-SIGN-IN: cannot sign in to Google Cloud: GOOGLE_CREDENTIALS is neither JSON nor the path of a file with JSON\n/,
    );
  });
});
