import { type Finding, server } from '../../finding.js';
import { warning } from './problems.js';

const DAY_MINUTES = 1_440;
const APART_MINUTES = 30;

/**
 * Warns if unattended-upgrades may reboot two servers together.
 *
 * @param times by server: its `Automatic-Reboot-Time` and UTC offset; null where it does not reboot
 */
export function automaticReboots(environment: string, times: ReadonlyMap<string, string | null>): Finding[] {
  const rebooting = [...times].flatMap(([address, time]) => (time === null ? [] : { address, time }));
  const together = rebooting.filter((one) =>
    rebooting.some((other) => other !== one && mayCollide(one.time, other.time)),
  );
  if (together.length === 0) return [];
  const servers = together.map(({ address, time }) => `${address} (${time.split(' ')[0]})`).join(', ');
  const message = `unattended-upgrades may reboot these servers at the same time: ${servers}`;
  const fix = `Set Unattended-Upgrade::Automatic-Reboot to "false" in /etc/apt/apt.conf.d, and let \`quorate heal ${environment} --watch --reboot --window 02:00-05:00\` do it. Or set Automatic-Reboot-Time at least ${APART_MINUTES} minutes apart.`;
  const subject = server(...together.map(({ address }) => address));
  return [{ ...warning(message, fix, subject), label: 'automatic reboots' }];
}

function mayCollide(one: string, other: string): boolean {
  const apart = Math.abs(minuteOf(one) - minuteOf(other)) % DAY_MINUTES;
  return Number.isNaN(apart) || Math.min(apart, DAY_MINUTES - apart) < APART_MINUTES;
}

/** In UTC; NaN for `now` and `+5`, which follow the upgrade at a random time. */
function minuteOf(time: string): number {
  const [, hours, minutes, sign, offsetHours, offsetMinutes] = /^(\d+):(\d+) ([+-])(\d\d)(\d\d)$/.exec(time) ?? [];
  const offset = Number(offsetHours) * 60 + Number(offsetMinutes);
  return Number(hours) * 60 + Number(minutes) + (sign === '-' ? offset : -offset);
}
