import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { testOutbound } from '../../../../../src/agent/commands/outbound.js';
import { checkServer } from '../../../../../src/operations/health/checks/project/issuers.js';
import { startTokenIssuer } from '../../../../support/configuration/token-issuer.js';

const [{ url, ca, documents, stop }, untrusted] = await Promise.all([startTokenIssuer(), startTokenIssuer()]);
afterAll(() => void [stop(), untrusted.stop()]);
documents['/split/.well-known/openid-configuration'] = {
  issuer: `${url}/split`,
  jwks_uri: `${url}/keys`,
  token_endpoint: untrusted.url,
};

async function check(more: object, second: object = { testOutbound }): Promise<string> {
  const agentOf = async (id: string) => ({ testOutbound, ...(id === 'b' && second) });
  const findings = await checkServer({ type: 'jwt', url, ca, ...more }, ['a', 'b'], agentOf);
  return findings.map((one) => `${one.severity} ${one.message} ${'fix' in one && one.fix}`).join('\n');
}

test.each([
  ['a working issuer', {}, /^ok .* from a, b: reachable/],
  ['an unknown CA', { ca: undefined }, /^error .*set `ca`/],
  ['a wrong path', { url: `${url}/wrong` }, /^error .*HTTP 404/],
  ['a trailing slash', { url: `${url}/` }, /^error .*calls itself/],
  ['a token endpoint that jobs do not need', { url: `${url}/split` }, /^ok/],
  ['a token endpoint that people need', { url: `${url}/split`, type: 'oidc' }, /^error .*its endpoint/],
  ['plain HTTP', { url: url.replace('https', 'http') }, /^warning .*not tested/],
])('reports %s', async (_, server, expected) => {
  expect(await check(server)).toMatch(expected);
});

test('a silent agent hides no result of the others', async () => {
  expect(await check({}, { testOutbound: () => Promise.reject(new Error('down')) })).toMatch(/^ok .*\nwarning .*down/);
});

test('the agent returns nothing of other responses', async () => {
  expect(await testOutbound({ url: `${url}/keys`, ca })).toEqual({ status: 200 });
});

test("the agent uses the engine's proxy", async () => {
  const proxy = createServer().on('connect', (_, socket) => socket.end('HTTP/1.1 403 Forbidden\r\n\r\n'));
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void [proxy.close(), vi.unstubAllEnvs()]);
  vi.stubEnv('https_proxy', `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  vi.stubEnv('no_proxy', '');
  expect(await check({})).toMatch(/^error .*the proxy .* refused.*outboundHttps/);
});
