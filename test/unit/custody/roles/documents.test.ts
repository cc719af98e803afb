import { describe, expect, test } from 'vitest';
import { certificateRoles, policyDocuments } from '../../../../src/custody/index.js';

const policies = Object.fromEntries(policyDocuments({ admin: true }).map(({ name, policy }) => [name, policy]));
const pathsOf = (policy = '') => [...policy.matchAll(/path "([^"]+)"/g)].map(([, path]) => path);

describe('the policies', () => {
  test('give an operator no access to policies, audit devices and data, and only the lists of mounts and auth methods', () => {
    expect(policies['quorate-operator']).toContain('path "sys/mounts" {\n  capabilities = ["read"]\n}');
    expect(policies['quorate-operator']).toContain('path "sys/auth" {\n  capabilities = ["read"]\n}');
    for (const role of ['quorate-operator', 'quorate-gate', 'quorate-agent']) {
      for (const path of pathsOf(policies[role])) {
        if (role === 'quorate-operator' && /^sys\/(mounts|auth)$/.test(path ?? '')) continue;
        if (role === 'quorate-operator' && /^(\+\/)*sys\/namespaces(\/\+\/seal-status)?$/.test(path ?? '')) continue;
        if (role === 'quorate-agent' && path === 'sys/mounts') continue;
        expect(path).not.toMatch(/^sys\/(policies|policy|auth|audit|mounts|seal$|raw)|\*|\+/);
      }
    }
  });

  test('let an observer read and list, with `sudo` only where the engine requires it for a list', () => {
    const [observer] = policyDocuments({ admin: true }, { policies: ['app'], auth_methods: ['approle'] });
    const blocks = [...(observer?.policy ?? '').matchAll(/path "([^"]+)" {\n {2}capabilities = (.+)\n}/g)];
    expect(blocks.length).toBeGreaterThan(10);
    for (const [, path, capabilities = ''] of blocks) {
      const more = JSON.parse(capabilities).filter((one: string) => !['read', 'list'].includes(one));
      expect([path, more]).toEqual([path, path === 'sys/audit' ? ['sudo'] : []]);
      if (path?.includes('*')) expect(path).toMatch(/quorate/);
    }
    expect(blocks.map(([, path]) => path)).toContain('sys/policies/acl/app');
  });

  test('give an operator exactly the endpoints of the steps, beside those of the observer', () => {
    const settings = ['sys/mounts', 'sys/auth'];
    const observer = pathsOf(policies['quorate-observer']).filter((path) => !settings.includes(path ?? ''));
    expect(pathsOf(policies['quorate-operator']).filter((path) => !observer.includes(path))).toEqual([
      'sys/mounts',
      'sys/auth',
      'sys/storage/raft/snapshot',
      'sys/storage/raft/remove-peer',
      'sys/storage/raft/promote',
      'sys/storage/raft/demote',
      'sys/step-down',
      'sys/in-flight-req',
      'sys/key-status',
      'sys/rotate',
    ]);
  });

  test("limit configure to Quorate's own policies, roles and audit devices", () => {
    for (const path of pathsOf(policies['quorate-configure'])) {
      if (path?.includes('*')) expect(path).toMatch(/quorate/);
    }
  });

  test('are rendered as the engine shows them', () => {
    expect(policies['quorate-gate']).toBe('path "auth/token/revoke-self" {\n  capabilities = ["update"]\n}\n');
  });

  test('include no administrator by default', () => {
    expect(policyDocuments({ admin: false }).map(({ name }) => name)).not.toContain('quorate-admin');
    expect(
      certificateRoles({ server: ['S'], client: ['C'], anchors: [] }, { admin: false }).map(({ name }) => name),
    ).toEqual(['observer', 'operator', 'gate', 'configure', 'restore', 'agent']);
  });
});

describe('the certificate roles', () => {
  const roles = certificateRoles({ server: ['S1', 'S2'], client: ['C1', 'C2'], anchors: [] }, { admin: true });

  test('have exactly one policy each, and accept one exact name from every trusted CA', () => {
    for (const { name, body } of roles) {
      expect(body.token_policies).toEqual([`quorate-${name}`]);
      const holders = body.allowed_common_names ?? body.allowed_organizational_units;
      expect(holders).toHaveLength(1);
      expect(holders?.[0]).not.toContain('*');
      expect(body.certificate).toBe(name === 'agent' ? 'S1\nS2\n' : 'C1\nC2\n');
    }
  });

  test('give batch tokens to roles that only read or take steps, so that their logins write nothing', () => {
    const types = Object.fromEntries(roles.map(({ name, body }) => [name, body.token_type]));
    expect(types).toMatchObject({ observer: 'batch', operator: 'batch', gate: 'service', admin: 'service' });
  });
});
