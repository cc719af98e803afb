import { expect, onTestFinished, test } from 'vitest';
import { nodeCaFix } from '../../../../src/lib/index.js';
import type { RuntimeConfiguration } from '../../../../src/schema/index.js';
import { bootstrapped } from '../../../support/agent/bootstrapped.js';
import { CONFIGURATION } from '../../../support/agent/machine.js';
import { testEngine } from '../../../support/engine/test-engine.js';
import { companyNetwork } from '../../../support/lib/company.js';
import { until } from '../../../support/until.js';

const RELEASE = { name: 'openbao', version: '2.7.2' } as const;

test("agent and engine reach a server with the company's CA through its proxy, while the stack declares that CA", async () => {
  const { url, proxy, ca, tunnels } = await companyNetwork((_, response) =>
    response
      .setHeader('content-type', 'application/json')
      .end(JSON.stringify({ issuer: url, jwks_uri: `${url}/keys` })),
  );
  const { machine, port, root, share, stop } = await bootstrapped(
    await testEngine(RELEASE.version, RELEASE.name),
    RELEASE,
  );
  onTestFinished(stop);
  const { agent } = machine;
  await root.auth.enable('jwt', { type: 'jwt' });
  const deliver = async (network: Partial<RuntimeConfiguration>) => {
    const common = { ...CONFIGURATION, engine: RELEASE, peers: [], proxy: { url: proxy, except: [] } };
    await agent.configure({ configuration: { ...common, ...network } });
    expect((await agent.status()).configuration.restart_needed).toBe(true);
    await agent.restart();
    await agent.unseal({ key: share });
    await until('it leads', async () => (await port.health()).code === 200 || { not: 'yet' });
  };
  const discover = () => root.write('auth/jwt/config', { oidc_discovery_url: url });

  await deliver({ ca_certificates: ca });
  expect(await agent.testOutbound({ url })).toMatchObject({ status: 200 });
  await discover();
  expect(tunnels().length).toBeGreaterThanOrEqual(2);

  await deliver({});
  const reply = await agent.testOutbound({ url });
  expect('failure' in reply && nodeCaFix(reply.failure)).toContain('`caCertificates`');
  await expect(discover()).rejects.toThrow('error checking oidc discovery URL');
  expect(machine.read(machine.home.engineLog)).toContain('certificate signed by unknown authority');
});
