import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { newSshKeyPair } from '../../../../../src/channel/index.js';
import { userData, verifiedHostKey } from '../../../../../src/platforms/machines/host-key-verification.js';
import type { Generation } from '../../../../../src/platforms/machines/records.js';
import { askedBy } from '../../../../../src/platforms/machines/state-command.js';
import { HAS_RIG, type Rig, startRig } from '../../../../support/stock/rig.js';

const WORD = 'a'.repeat(64);
const KEY_FILE = '/etc/ssh/ssh_host_ed25519_key.pub';

describe.runIf(HAS_RIG)('the first meeting with a stock server', { timeout: 600_000 }, () => {
  let rig: Rig;
  let meet: (word: string | null, more?: object) => Promise<string>;
  const ownKey = async () => (await rig.run('new', `cut -d ' ' -f 1,2 ${KEY_FILE}`)).trim();

  beforeAll(async () => {
    rig = await startRig({ kind: 'nspawn' });
    const { publicKey, privateKey } = await newSshKeyPair('');
    const { address } = await rig.create({ name: 'new', userData: userData(publicKey, WORD) });
    const { console } = askedBy({ console_command: `${rig.command} console "$QUORATE_MACHINE_NAME"` }, rig.dir);
    meet = (word, more) => {
      const generation = { name: 'new', zone: '', server: null, word } as Generation;
      return verifiedHostKey({
        generation,
        address,
        privateKey,
        console,
        signal: new AbortController().signal,
        ...more,
      });
    };
  }, 600_000);
  afterAll(() => rig.stop(), 600_000);

  it('learns its host key by the word in its user data, and the same from its console', async () => {
    const vouched = await meet(WORD);
    expect([vouched, await meet(null)]).toEqual([await ownKey(), await ownKey()]);
  });

  it('refuses it for a generation with another word', async () => {
    await expect(meet('b'.repeat(64))).rejects.toMatchObject({ code: 'QRT-NOT-VOUCHED' });
  });

  it('says why a console shows no key', async () => {
    const { console } = askedBy({ console_command: 'echo no token >&2; false' }, rig.dir);
    await expect(meet(null, { console, deadlineMs: 1 })).rejects.toThrow(/consoleCommand failed: .*no token/);
  });

  it('refuses a signature for another key than the one that was shown, as somebody in between would have', async () => {
    await rig.run('new', `echo '${(await newSshKeyPair('')).publicKey.trim()}' > ${KEY_FILE}`);
    await expect(meet(WORD)).rejects.toMatchObject({ code: 'QRT-NOT-VOUCHED' });
  });
});
