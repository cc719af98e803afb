import fc from 'fast-check';
import { expect, test } from 'vitest';
import { compareAcls, grantAt, parseAcl } from '../../../../src/review/verdict/vault/acl.js';
import { PatternIndex } from '../../../../src/review/verdict/vault/pattern-index.js';
import { commonPaths, patternOf } from '../../../../src/review/verdict/vault/patterns.js';
import { reviewSynthetic, update } from '../../../support/review/review.js';

const rule = (path: string, capabilities: string, more = '') =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(' '))}\n${more} }\n`;
const acl = (text: string) => parseAcl(text) ?? expect.unreachable(text);
const kinds = (before: string, after: string) =>
  [...new Set(compareAcls(acl(before), acl(after)).map(({ kind }) => kind))].sort().join(' ');

test('a gain is reported exactly if some path gains', () => {
  const pattern = fc.tuple(
    fc.constantFrom('', 'a/', 'b/', '+/', 'a/+/', '+/b/'),
    fc.constantFrom('a', 'b', '+', '*', 'a*'),
  );
  const policy = fc
    .array(fc.tuple(pattern, fc.constantFrom('read', 'list', 'deny')), { maxLength: 4 })
    .map((rules) => rules.map(([parts, capability]) => rule(`kv/${parts.join('')}`, capability)).join(''));
  const below = (path: string[]): string[][] =>
    path.length > 4 ? [path] : [path, ...['a', 'b', 'ax', 'x'].flatMap((one) => below([...path, one]))];
  const paths = below(['kv']);
  const property = fc.property(policy, policy, policy, (common, one, other) => {
    const [before, after] = [acl(common + one), acl(common + other)];
    const gains = paths.some((path) => {
      const [had, has] = [grantAt(before, path), grantAt(after, path)];
      return !had?.denies && has?.capabilities.some((capability) => !had?.capabilities.includes(capability));
    });
    expect(compareAcls(before, after).some(({ kind }) => kind === 'gain')).toBe(gains);
  });
  fc.assert(property, { seed: 1, numRuns: 300 });
});

test('the index finds exactly the patterns that share a path with another', () => {
  const segment = fc.constantFrom('a', 'ab', 'b', '+', '');
  const pattern = fc
    .tuple(fc.array(segment, { minLength: 1, maxLength: 3 }), fc.constantFrom('', '*'))
    .map(([segments, end]) => patternOf(segments.join('/') + end));
  const property = fc.property(fc.array(pattern, { maxLength: 12 }), pattern, (all, other) => {
    const sharing = all.filter((one) => commonPaths([one, other], 4).length > 0);
    expect(new PatternIndex(all).overlapping(other)).toEqual(sharing);
  });
  fc.assert(property, { seed: 1, numRuns: 2_000 });
});

test.each([
  ['sys/policies/acl/app', 'update', 'escalation'],
  ['sys/policies/acl/app', 'read', 'gain'],
  ['auth/approle/role/app', 'update', 'escalation'],
  ['auth/approle/role/app/secret-id', 'update', 'gain'],
  ['auth/userpass/users/+/policies', 'update', 'escalation'],
  ['auth/token/create', 'update', 'gain'],
  ['auth/token/create', 'update sudo', 'escalation'],
  ['identity/group/name/admins', 'update', 'escalation'],
  ['s*', 'update', 'escalation'],
  ['+/data/*', 'update', 'gain'],
])('%s with %s is %s', (path, capabilities, kind) => expect(kinds('', rule(path, capabilities))).toBe(kind));

test('an overlap that neither rule names counts', () => {
  const deny = rule('kv/+/root', 'deny');
  expect(kinds(deny + rule('kv/*', 'read'), deny + rule('kv/*', 'read') + rule('kv/app/*', 'read'))).toBe('undenied');
});

test.each(['allowed_parameters = { a = ["b"] }', 'denied_parameters { a = [] }', 'max_wrapping_ttl = "1m"'])(
  '%s narrows, and its removal widens',
  (limit) => {
    const [free, limited] = [rule('kv/a', 'update'), rule('kv/a', 'update', limit)];
    expect([kinds(free, limited), kinds(limited, free)]).toEqual(['loss', 'gain']);
  },
);

test('narrowing names the roles that have the policy', () => {
  const role = { token_policies: ['app'] };
  const { findings } = reviewSynthetic([
    update(
      'vault_policy.app',
      { name: 'app', policy: rule('kv/a', 'read list') },
      { name: 'app', policy: rule('kv/a', 'read') },
    ),
    update('vault_jwt_auth_backend_role.ci', role, role, { actions: ['no-op'] }),
  ]);
  expect(findings).toMatchObject([
    { title: 'tokens of vault_jwt_auth_backend_role.ci may lose access', detail: 'list on path "kv/a"' },
  ]);
});
