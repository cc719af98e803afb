import { expiryOfKey, nameOfKey } from '../../../custody/index.js';
import { deployCommand, visible } from '../../../schema/index.js';
import type { Check } from '../check.js';
import { holder, okUnless, type Problem } from '../finding.js';

const NOTICE_MS = 60 * 24 * 3_600_000;

/** An expired key stops nothing, but shows that its owner may no longer look after it. */
export const holderKeys: Check<'store'> = {
  name: 'holders',
  observes: 'store',
  async run({ spec: { custody, environment } }) {
    if (custody.recipients.length === 0) return [];
    return okUnless((await Promise.all(custody.recipients.map((key) => expiring(key, environment)))).flat());
  },
};

async function expiring(key: string, environment: string): Promise<Problem[]> {
  const [owner, expiry, now] = [nameOfKey(key), await expiryOfKey(key), Date.now()];
  if (!owner || expiry === null || expiry.getTime() - now > NOTICE_MS) return [];
  const { fingerprint } = owner;
  return [
    {
      code: 'QRT-PGP-EXPIRY',
      severity: 'warning',
      subject: holder(visible(owner.name)),
      message: `the PGP key of ${visible(owner.name)} ${expiry.getTime() > now ? 'expires' : 'expired'} on ${expiry.toISOString().slice(0, 10)}`,
      fix: `Its owner runs \`gpg --quick-set-expire ${fingerprint} 2y && gpg --quick-set-expire ${fingerprint} 2y '*'\`, and exports the key again. Replace its file in the project, and run \`${deployCommand(environment)}\`.`,
    },
  ];
}

export const CHECKS = [holderKeys];
