import { afterEach, expect, test } from 'vitest';
import { proxyVariables, useCompanyNetwork } from '../../../src/agent/company-network.js';
import { startSignature } from '../../../src/agent/state.js';
import { bypassesProxy } from '../../../src/lib/proxy-agent.js';
import type { RuntimeConfiguration } from '../../../src/schema/index.js';
import { fakeNode } from '../../support/agent/fake-node.js';
import { CONFIGURATION, IDENTITY } from '../../support/agent/machine.js';

const PROXY = { url: 'http://proxy.example.net:3128', except: ['.internal.example.net'] };
const ACCESS = { operator_key: 'ssh-ed25519 k', operators: [], members: ['10.1.0.0/16'], balancers: ['10.2.0.0/24'] };
const behind = (change: Partial<RuntimeConfiguration> = {}) => ({ ...CONFIGURATION, proxy: PROXY, ...change });

afterEach(() => {
  delete process.env['HTTPS_PROXY'];
  delete process.env['NO_PROXY'];
});

test('without a proxy in the stack there are no variables', () => {
  expect(proxyVariables(CONFIGURATION, IDENTITY)).toEqual({});
  expect(proxyVariables(null, IDENTITY)).toEqual({});
});

test('what belongs to the cluster is never reached through the proxy, members of a later rollout included', () => {
  const seal = {
    type: 'transit',
    address: 'https://seal.example.net:8200',
    key_name: 'k',
    mount_path: 'transit',
  } as const;
  const configuration = behind({ balancer_address: 'vault.example.net', seal });
  const { HTTPS_PROXY, NO_PROXY = '' } = proxyVariables(configuration, { access: ACCESS });
  expect(HTTPS_PROXY).toBe(PROXY.url);
  const own = ['127.0.0.1', '127.64.9.9', '169.254.169.254', '10.1.44.5', '10.2.0.7', 'vault.example.net'];
  for (const host of [...own, 'seal.example.net', 'db.internal.example.net']) {
    expect([host, bypassesProxy(host, NO_PROXY)]).toEqual([host, true]);
  }
  for (const host of ['kms.eu-west-1.amazonaws.com', '10.3.0.1', 'example.net']) {
    expect([host, bypassesProxy(host, NO_PROXY)]).toEqual([host, false]);
  }
});

test('the agent takes a new proxy at once, and drops one that the stack does not name any more', () => {
  const { node } = fakeNode();
  node.memory.update({ configuration: behind() });
  useCompanyNetwork(node);
  expect(process.env['HTTPS_PROXY']).toBe(PROXY.url);
  node.memory.update({ configuration: CONFIGURATION });
  useCompanyNetwork(node);
  expect([process.env['HTTPS_PROXY'], process.env['NO_PROXY']]).toEqual([undefined, undefined]);
});

test('an engine has to be restarted for another proxy, because it reads the variables only then', () => {
  const { node } = fakeNode();
  const signature = (configuration: RuntimeConfiguration) => startSignature({ ...node.memory.get(), configuration });
  expect(signature(behind())).not.toBe(signature(CONFIGURATION));
});
