import { execSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { type Hardware, ownHardware } from '../../../../src/agent/peers/hardware.js';
import { HeldKeys } from '../../../../src/agent/peers/held-keys.js';
import { ProcessMemory } from '../../../../src/agent/peers/key-memory.js';
import { takeKeys } from '../../../../src/agent/peers/take-keys.js';
import { WrappedKeys } from '../../../../src/agent/peers/wrapped-keys.js';
import { keysOf } from '../../../../src/cluster/index.js';
import { Seal } from '../../../../src/constructs/index.js';
import { MasterKey } from '../../../../src/custody/index.js';
import { hsmKey, sealConfiguration } from '../../../../src/schema/index.js';
import { dir } from '../../../support/agent/directory.js';
import { fakeNode } from '../../../support/agent/fake-node.js';
import { CONFIGURATION } from '../../../support/agent/machine.js';
import { filesWith } from '../../../support/labs/peer-seal.js';
import { NEW_TOKEN, PIN, SOFT_HSM } from '../../../support/stock/hardware.js';

const HAS_HSM = [SOFT_HSM.lib, '/usr/bin/pkcs11-tool'].every(existsSync);
const MASTER = new MasterKey();
const KEY = hsmKey.parse(Seal.peers({ hsm: SOFT_HSM }).options);

const keysAt = (revision: number, generation: number, previous: number | null) =>
  keysOf(MASTER, { fingerprint: MASTER.fingerprint, stanza: 'transit', revision, generation, previous, members: [] });

/** Gives this test a SoftHSM of its own. Returns the directory of its tokens. */
function softHsm(): string {
  const home = dir();
  const tokens = join(home, 'tokens');
  for (const path of [tokens, join(home, '.config/softhsm2')]) mkdirSync(path, { recursive: true });
  writeFileSync(join(home, '.config/softhsm2/softhsm2.conf'), `directories.tokendir = ${tokens}\n`);
  vi.stubEnv('HOME', home);
  onTestFinished(() => void vi.unstubAllEnvs());
  execSync(NEW_TOKEN, { stdio: 'pipe' });
  return tokens;
}

/** A node with keys and an HSM. */
async function wrappingNode(pin = PIN) {
  const tokens = softHsm();
  const { node } = fakeNode();
  const hardware = vi.fn<Hardware>(ownHardware);
  const configure = (options: object, given: string) => {
    writeFileSync(node.home.sealCredentials, given);
    const seal = sealConfiguration.parse({ type: 'peers', ...options });
    node.memory.update({ configuration: { ...CONFIGURATION, seal } });
  };
  const boot = async () => {
    Object.assign(node, { peerKeys: new HeldKeys(node.home, new ProcessMemory(), node.peerKeys.transit) });
    const wrapped = new WrappedKeys(node, hardware);
    await wrapped.tend();
    return wrapped;
  };
  const give = async (...state: Parameters<typeof keysAt>) => {
    await takeKeys(node, keysAt(...state));
    await node.peerKeys.onChange();
  };
  configure(KEY, pin);
  await boot();
  await give(1, 1, null);
  return { node, tokens, hardware, configure, boot, give, copy: join(node.home.root, 'config/wrapped-keys.json') };
}

describe.runIf(HAS_HSM)('a node with an HSM', () => {
  test('has the keys of the last rotation or restore after a boot, and none in plaintext on its disk', async () => {
    const { node, boot, give } = await wrappingNode();
    for (const previous of [2, 1]) {
      const state = [4 - previous, 3, previous] as const;
      await give(...state);
      await boot();
      expect(node.peerKeys.held).toEqual(keysAt(...state));
    }
    const keys = [1, 2, 3].map((generation) => MASTER.keyOf(generation).key);
    expect(await filesWith(node.home.root, keys)).toEqual([]);
    expect(await filesWith(node.home.root, ['"wrapped"'])).toEqual([expect.stringContaining('wrapped-keys.json')]);
  });

  test('keeps its copy while the HSM is away, and unwraps it when the HSM is back', async () => {
    const { node, tokens, boot, give } = await wrappingNode();
    renameSync(tokens, `${tokens}.away`);
    await boot();
    await give(2, 1, null);
    expect(node.peerKeys.status.wrapped).toEqual({ by: 'hsm', failure: expect.stringContaining('pkcs11-tool failed') });
    const wrapped = await boot();
    expect(node.peerKeys.held).toBeNull();
    renameSync(`${tokens}.away`, tokens);
    await expect
      .poll(() => wrapped.tend().then(() => node.peerKeys.held), { timeout: 20_000 })
      .toEqual(keysAt(2, 1, null));
    expect(node.peerKeys.status.wrapped).toEqual({ by: 'hsm', failure: null });
  });

  test('reports that it has no copy until one is written', async () => {
    const { node, hardware, give } = await wrappingNode();
    const meanwhile: unknown[] = [];
    hardware.mockImplementation((request) =>
      ownHardware(request).finally(() => meanwhile.push(node.peerKeys.wrapped?.failure)),
    );
    await give(2, 2, 1);
    expect(meanwhile).toEqual(Array(2).fill('its copy is still being written'));
    expect(node.peerKeys.wrapped?.failure).toBeNull();
  });

  test('does not take older keys for the current ones', async () => {
    const { node, tokens, boot, give } = await wrappingNode();
    renameSync(tokens, `${tokens}.away`);
    await give(2, 2, 1);
    renameSync(`${tokens}.away`, tokens);
    await boot();
    expect(node.peerKeys.status).toMatchObject({
      has_keys: false,
      wrapped: { failure: expect.stringContaining('no wrapped copy') },
    });
  });

  test.each([
    ['the HSM has another key', 'C_Decrypt'],
    ['the file is damaged', 'no wrapped copy'],
  ])('replaces its copy from the keys of a peer when %s', async (fault, reason) => {
    const { node, copy, boot, give } = await wrappingNode();
    if (fault.includes('HSM')) softHsm();
    else writeFileSync(copy, '{');
    await boot();
    expect(node.peerKeys.status).toMatchObject({
      has_keys: false,
      wrapped: { failure: expect.stringContaining(reason) },
    });
    await give(1, 1, null);
    await boot();
    expect(node.peerKeys.held).toEqual(keysAt(1, 1, null));
  });

  test('tries a wrong PIN once, also across boots, and then the next one', async () => {
    const { node, hardware, configure, boot, give } = await wrappingNode('wrong-pin');
    await boot();
    await give(2, 2, 1);
    expect(hardware).toHaveBeenCalledTimes(1);
    expect(node.peerKeys.wrapped?.failure).toContain('rejected the PIN with the credentialsId 1');
    configure({ ...KEY, credentials_id: '2' }, PIN);
    await node.peerKeys.onChange();
    expect(node.peerKeys.wrapped?.failure).toBeNull();
  });

  test.each(['is switched off', 'leaves'])('deletes its copy when it %s', async (how) => {
    const { node, copy, configure } = await wrappingNode();
    expect(existsSync(copy)).toBe(true);
    if (how === 'leaves') node.memory.update({ left: true });
    else configure({}, '');
    await node.peerKeys.onChange();
    expect([existsSync(copy), node.peerKeys.status.wrapped]).toEqual([false, undefined]);
  });
});

describe.runIf(HAS_HSM)('the hardware command', () => {
  const wrap = (change: object, pin = PIN) =>
    ownHardware({ action: 'wrap', wrapping: { ...KEY, ...change }, pin, data: 'key' });

  test('says what is wrong with the settings', async () => {
    softHsm();
    await expect(wrap({ token_label: '$(id) "x"' })).rejects.toThrow('No slot with token named "$(id) "x"" found');
    await expect(wrap({ key_id: 'ff' })).rejects.toThrow('object not found');
    await expect(wrap({ lib: '/usr/lib/none.so' })).rejects.toThrow('does not exist');
    await expect(wrap({}, 'two\nlines')).rejects.toThrow('not a PIN');
  });

  test('loads only PKCS#11 libraries that nobody but root can change', async () => {
    const lib = join(dir(), 'own.so');
    copyFileSync(SOFT_HSM.lib, lib);
    await expect(wrap({ lib })).rejects.toThrow('not only root can change');
    await expect(wrap({ lib: '/bin/sh' })).rejects.toThrow('is not a PKCS#11 library');
  });

  test('decrypts nothing else with the key', async () => {
    const directory = dir();
    softHsm();
    const other = `pkcs11-tool --module ${SOFT_HSM.lib} --read-object --type pubkey --id ${SOFT_HSM.keyId} -o key.der
echo other | openssl pkeyutl -encrypt -pubin -keyform DER -inkey key.der -pkeyopt rsa_padding_mode:oaep -out data`;
    execSync(other, { cwd: directory, stdio: 'pipe' });
    const data = readFileSync(join(directory, 'data'), 'base64');
    await expect(ownHardware({ action: 'unwrap', wrapping: KEY, pin: PIN, data })).rejects.toThrow(
      'not a key of the seal',
    );
  });
});
