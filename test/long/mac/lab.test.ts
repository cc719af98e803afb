import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { processesBelow } from '../../support/labs/processes.js';
import { labOnMac } from '../../support/mac/lab.js';
import { HAS_MAC } from '../../support/mac.js';

describe.skipIf(!HAS_MAC)('OpenBao on the simulated Mac', () => {
  const variables = { QUORATE_LAB_ENGINE: 'openbao@2.7.2', QUORATE_LAB_SEAL: 'static' };
  const { lab, quorate } = labOnMac([variables.QUORATE_LAB_ENGINE], variables);
  const bao = (...args: string[]) => quorate('exec', '--', 'bao', ...args);

  test('the doctor finds nothing missing, and says what needs Linux', async () => {
    const findings = await quorate('doctor');
    expect(findings).toMatch(/^ok +platform +darwin_/m);
    expect(findings).toMatch(/^ok +load balancer +https:\/\/127\.0\.0\.1:8200 is free/m);
    expect(findings).toMatch(/^warn +sandbox +.*needs Linux/m);
    const { exitCode, text } = await lab.quorate(['doctor', lab.environment], {
      variables: { QUORATE_LAB_MACHINES: 'nspawn' },
    });
    expect([exitCode, text]).toEqual([1, expect.stringMatching(/^fail +machines +nspawn machines need Linux$/m)]);
  });

  test('a snapshot is restored, but not into the sandbox', async () => {
    await lab.deploy();
    await bao('secrets', 'enable', 'kv');
    await bao('write', 'kv/app', 'password=before');
    const { id } = JSON.parse(await quorate('snapshot take', '--json'));
    await bao('write', 'kv/app', 'password=after');
    await quorate('restore', '--snapshot', id);
    expect(await bao('read', '-field=password', 'kv/app')).toBe('before');
    const { exitCode, text } = await lab.quorate(['drill', 'restore', lab.environment]);
    expect([exitCode, text]).toEqual([1, expect.stringMatching(/QRT-FENCE.*needs Linux/)]);
  });

  test("a rekey reaches the engine's socket, whose path is too long to connect to", async () => {
    await quorate('keys rekey');
    expect(JSON.parse(await quorate('keys verify', '--json'))).toMatchObject({ of: 'new shares', proven: true });
  });

  test('a client that a standby redirects reaches the leader', async () => {
    const leader = (await lab.status()).nodes.find(({ state }) => state === 'active');
    const [host, first] = leader?.address.split(':') ?? [];
    const address = `-address=https://${host}:${Number(first) + 5}`;
    expect(await bao('read', address, '-field=password', 'kv/app')).toBe('before');
  });

  test('a machine whose directory was deleted is still found and ended', async () => {
    const [node] = (await lab.status()).nodes;
    rmSync(join(lab.store, 'machines', node?.id ?? 'none'), { recursive: true });
    await quorate('down', '--force');
    expect(processesBelow(lab.dir)).toEqual([]);
  });
});

describe.skipIf(!HAS_MAC)('Vault on the simulated Mac', () => {
  const variables = { QUORATE_LAB_ENGINE: 'vault@1.21.4', QUORATE_LAB_SEAL: 'transit' };
  const { lab } = labOnMac([variables.QUORATE_LAB_ENGINE], variables);

  test('unseals with a transit server on its own block of ports', async () => {
    await lab.deploy();
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, problems: [] });
  });
});
