import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { renderEngineConfiguration } from '../../../../src/agent/configuration/render.js';
import { agentHome } from '../../../../src/agent/home.js';
import type { SealConfiguration } from '../../../../src/schema/index.js';
import { CONFIGURATION, IDENTITY, TEMPLATE } from '../../../support/agent/machine.js';
import { HAS_VAULT, testEngine } from '../../../support/engine/test-engine.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const SEALS: readonly SealConfiguration[] = [
  { type: 'awskms', region: 'eu-west-1', kms_key_id: 'alias/vault', credentials_file: '/machine/credentials' },
  { type: 'azurekeyvault', tenant_id: '46646709-b63e-4747-be42-516edeaf1e14', vault_name: 'acme', key_name: 'vault' },
  { type: 'gcpckms', project: 'acme', region: 'europe-west1', key_ring: 'vault', crypto_key: 'unseal' },
  { type: 'pkcs11', lib: '/usr/lib/libcryptohsm.so', token_label: 'vault', key_label: 'unseal' },
];

/**
 * What the engine says about a configuration with this seal. The storage type does not exist, so the parser stops after
 * it has read the seal and before any key is asked for.
 */
async function said(seal: SealConfiguration, change = (text: string) => text): Promise<string> {
  const dir = await temporaryDir();
  const home = agentHome(dir);
  const configuration = { ...CONFIGURATION, seal };
  const rendered = renderEngineConfiguration(TEMPLATE, {
    home,
    identity: IDENTITY,
    configuration,
    listener: 'public',
    sealKeys: [],
    sealToken: undefined,
    open: null,
  });
  const file = path.join(dir, 'engine.hcl');
  writeFileSync(file, change(rendered.replace('storage "raft"', 'storage "nowhere"')));
  const { all } = await execa(await testEngine(), ['server', `-config=${file}`], {
    all: true,
    reject: false,
    timeout: 60_000,
    env: { HOME: dir, PATH: '/usr/bin:/bin' },
    extendEnv: false,
  });
  return all;
}

describe.runIf(HAS_VAULT)('the engine’s own parser', () => {
  it.each(SEALS)('reads the stanza of $type', async (seal) => {
    const text = await said(seal);
    expect(text).toContain('unknown storage type nowhere');
    expect(text).not.toContain("parsing 'seal'");
  });

  it('refuses a seal type that it does not know', async () => {
    const [awskms] = SEALS;
    if (!awskms) throw new Error('there is a seal');
    const text = await said(awskms, (rendered) => rendered.replace('seal "awskms"', 'seal "cloud"'));
    expect(text).toContain('unknown seal type cloud');
  });
});
