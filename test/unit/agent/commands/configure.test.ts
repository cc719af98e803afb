import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { configure } from '../../../../src/agent/commands/configure.js';
import type { RuntimeConfiguration } from '../../../../src/schema/index.js';
import { fakeNode } from '../../../support/agent/fake-node.js';
import { CONFIGURATION } from '../../../support/agent/machine.js';

const SEAL = { type: 'pkcs11', lib: '/hsm.so', token_label: 't', key_label: 'k', credentials_id: '1' } as const;

it('the credentials of the seal stay on the node as long as a seal names them, for its engine alone', async () => {
  const { node } = fakeNode();
  const { sealCredentials, configuration: file, tls } = node.home;
  for (const path of [tls.certificate, tls.serverCa]) writeFileSync(path, 'enrolled');
  const deliver = (change: Partial<RuntimeConfiguration>, seal_credentials?: string) =>
    configure(node, { configuration: { ...CONFIGURATION, ...change }, seal_credentials });

  await deliver({ seal: SEAL }, 'the-pin');
  expect(readFileSync(file, 'utf8')).toContain('pin = "the-pin"');
  expect([sealCredentials, file].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o600]);
  expect(JSON.stringify(node.memory.get())).not.toContain('the-pin');

  await deliver({ seal: { type: 'shamir' }, former_seal: SEAL });
  expect(readFileSync(file, 'utf8')).toContain('pin = "the-pin"');
  await deliver({ seal: { type: 'shamir' } });
  expect(readFileSync(file, 'utf8')).not.toContain('the-pin');
  expect(existsSync(sealCredentials)).toBe(false);
});

it('the certificate of the stack’s own names is read by a running engine when it changes, and deleted in the end', async () => {
  const { node } = fakeNode();
  const reload = vi.spyOn(node.supervisor, 'reload');
  const { tls } = node.home;
  for (const path of [tls.certificate, tls.serverCa]) writeFileSync(path, 'enrolled');
  const deliver = (names_certificate?: string) =>
    configure(node, {
      configuration: { ...CONFIGURATION, ...(names_certificate && { named: true }) },
      names_certificate,
    });
  for (const [given, reloads] of [
    ['first', 1],
    ['first', 1],
    ['second', 2],
  ] as const) {
    await deliver(given);
    expect([readFileSync(tls.names, 'utf8'), reload.mock.calls.length]).toEqual([given, reloads]);
  }
  expect(statSync(tls.names).mode & 0o777).toBe(0o600);
  await deliver();
  expect(existsSync(tls.names)).toBe(false);
});
