import { randomInt } from 'node:crypto';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { policyProblem } from '../../../../src/engine/formats/index.js';
import type { EngineClient } from '../../../../src/engine/index.js';
import { grantAt, parseAcl } from '../../../../src/review/verdict/vault/acl.js';
import { Authority } from '../../../support/engine/authority.js';
import { RunningEngine } from '../../../support/engine/running-engine.js';
import { HAS_VAULT } from '../../../support/engine/test-engine.js';
import { until } from '../../../support/until.js';

const BODIES = [
  ...[
    '"raed"',
    '"Read"',
    '"scan"',
    '"subscribe"',
    '"recover"',
    '"deny", "raed"',
    '"read" "list"',
    '"read",',
    'read',
    '',
  ].map((list) => `capabilities = [${list}]`),
  ...['', 'capabilities = "read"', 'capabilites = ["read"]', 'policy = "write"', 'policy = "all"', 'comment = "a"'],
  ...['pagination_limit = 5', 'max_wrapping_ttl = "soon"', 'max_wrapping_ttl = 90', 'min_wrapping_ttl = "1h30m"'],
  ...['allowed_parameters = { "a" = [1, true], b = [] }', 'denied_parameters { a = [{ b = "c" }] }'],
];
const POLICIES = [
  ...BODIES.map((body) => `path "a" {\n${body}\n}`),
  ...['a/+*', 'a/*/b', 'a/{{identity.entity.id}}', 'a/{{identity.entity.id'].map(
    (path) => `path "${path}" { capabilities = ["read"] }`,
  ),
  ...['# nothing', 'name = "a"', 'paht "a" {}', 'path "a" {', '{"path":{"a":{"capabilities":["read"]}}}'],
  ...['{"path":[{"a":[{"capabilities":["read"]}]}]}', '{"path":{"a":{"capabilities":["raed"]}}}'],
];

describe.runIf(HAS_VAULT).each([
  { name: 'vault', version: '1.21.4' },
  { name: 'openbao', version: '2.7.2' },
] as const)('$name and the review', (release) => {
  let engine: RunningEngine;
  let root: EngineClient;

  beforeAll(async () => {
    const host = `127.96.${randomInt(256)}.${randomInt(1, 255)}`;
    engine = await RunningEngine.start(await Authority.create('test'), host, 'a-policy00', {
      engine: release,
      storage: 'storage "inmem" {}',
    });
    const { shares, rootToken } = await engine.client.init({
      kind: 'unseal',
      shares: 1,
      threshold: 1,
      protection: 'plaintext',
    });
    await engine.client.unseal({ key: shares[0] ?? '' });
    await until('the node is active', async () =>
      (await engine.client.health()).code === 200 ? true : { not: 'active' },
    );
    root = engine.client.withToken(rootToken);
  }, 600_000);
  afterAll(() => engine?.stop());

  test('reject the same policies', async () => {
    for (const policy of POLICIES) {
      const refusal = await root.policies.put('app', policy).then(() => null, String);
      expect.soft(policyProblem(policy, release.name) === null, `${policy}: ${refusal}`).toBe(refusal === null);
    }
  });

  test('let the same rule decide about a path', async () => {
    const { auth } = await root.write('auth/token/create', { policies: ['app'], no_default_policy: true });
    const segments = ['a', 'b', 'ab'];
    const paths = segments.flatMap((a) => [
      a,
      ...segments.flatMap((b) => [`${a}/${b}`, ...segments.map((c) => `${a}/${b}/${c}`)]),
    ]);
    const rule = fc.tuple(
      fc.constantFrom('', 'a/', '+/', 'a/+/', '+/b/', '+/+/'),
      fc.constantFrom('a', 'b', '+', '*', 'a*'),
      fc.constantFrom('read', 'update', 'delete', 'create', 'deny'),
    );
    for (const rules of fc.sample(fc.array(rule, { minLength: 4 }), { seed: 1, numRuns: 60 })) {
      const policy = rules
        .map(([start, end, capability]) => `path "${start}${end}" { capabilities = ["${capability}"] }`)
        .join('\n');
      await root.policies.put('app', policy);
      const { data } = await root.write('sys/capabilities', { token: auth?.['client_token'], paths });
      const acl = parseAcl(policy) ?? [];
      for (const path of paths) {
        expect(grantAt(acl, path.split('/'))?.capabilities.toSorted().join() || 'deny', `${path} in\n${policy}`).toBe(
          String(data?.[path]),
        );
      }
    }
  });
});
