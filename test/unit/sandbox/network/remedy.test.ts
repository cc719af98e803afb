import { expect, test } from 'vitest';
import { sandboxRemedy } from '../../../../src/sandbox/network/remedy.js';

const UBUNTU: Record<string, string> = {
  'kernel.apparmor_restrict_unprivileged_userns': '1',
  'kernel.unprivileged_userns_clone': '1',
  'user.max_user_namespaces': '63343',
};

test("names AppArmor's setting where it denies user namespaces, but not to root", () => {
  const sysctl = (name: string) => UBUNTU[name] ?? null;
  expect(sandboxRemedy(sysctl, 1000)).toContain('sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0');
  expect(sandboxRemedy(sysctl, 0)).not.toContain('sysctl');
});

test('lists the requirements where no setting is in the way', () => {
  expect(sandboxRemedy(() => null, 1000)).toContain('SYS_ADMIN');
});
