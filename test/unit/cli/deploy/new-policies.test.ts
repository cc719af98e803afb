import { expect, test } from 'vitest';
import { compareWithCluster, newPoliciesIn } from '../../../../src/cli/deploy/new-policies.js';

const change = (id: string, actions: string, before: object | null, after: object | null, after_unknown = {}) => ({
  address: `vault_policy.${id}`,
  type: 'vault_policy',
  change: { actions: actions.split(' '), before, after, after_unknown },
});

test('a policy is new if it is created or renamed, unless the stack already owns one of that name', () => {
  const resource_changes = [
    change('created', 'create', null, { name: 'a', namespace: 'team', policy: 'text' }),
    change('renamed', 'delete create', { name: 'b' }, { name: 'c' }),
    change('tainted', 'delete create', { name: 'd' }, { name: 'd' }),
    change('moved', 'create', null, { name: 'b' }),
    change('imported', 'update', { name: 'e' }, { name: 'e' }),
  ];
  expect(newPoliciesIn({ resource_changes })).toEqual({
    policies: [
      { address: 'vault_policy.created', name: 'a', namespace: 'team', text: 'text' },
      { address: 'vault_policy.renamed', name: 'c', namespace: '', text: undefined },
    ],
    unknown: [],
  });
});

test.each([
  ['its name is unknown', {}, { name: true }, {}],
  ['its namespace is unknown', { name: 'a' }, { namespace: true }, {}],
  ['the provider has its own address', { name: 'a' }, {}, { address: {} }],
])('a policy cannot be checked if %s', (_, after, unknown, expressions) => {
  const configuration = { provider_config: { vault: { name: 'vault', expressions } } };
  const resource_changes = [change('a', 'create', null, after, unknown)];
  expect(newPoliciesIn({ resource_changes, configuration })).toEqual({ policies: [], unknown: ['vault_policy.a'] });
});

test('a cluster that cannot be asked is not taken for an empty one', async () => {
  const policy = { address: 'vault_policy.a', name: 'a', namespace: '', text: '' };
  await expect(compareWithCluster([policy], {})).rejects.toMatchObject({ code: 'QRT-POLICY-UNREADABLE' });
});
