import type { Outcome } from './lab.js';

/** An emulated processor may need longer for one request than Quorate waits. */
const TOO_SLOW = /no (answer|connection) within \d+ ms|servers do not answer|QRT-NO-LEADER|aborted due to timeout/;
const TRIES = 6;

/** Runs a command. On emulated machines it does what the error says after a timeout: it runs it again. */
export async function patiently(kind: 'nspawn' | 'qemu', deploy: () => Promise<Outcome>): Promise<Outcome> {
  let earlier = '';
  for (let tries = 1; ; tries++) {
    const outcome = await deploy();
    const isTooSlow = kind === 'qemu' && outcome.exitCode !== 0 && TOO_SLOW.test(outcome.text);
    if (!isTooSlow || tries === TRIES) return { ...outcome, text: `${earlier}${outcome.text}` };
    earlier += `${outcome.text}\n`;
  }
}
