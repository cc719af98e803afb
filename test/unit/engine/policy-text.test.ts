import { expect, test } from 'vitest';
import { repeatedAttributes } from '../../../src/engine/index.js';

test.each([
  ['path "a" {\n  capabilities = ["read"]\n  capabilities = ["list"]\n}', 'capabilities'],
  ['path "a" { capabilities = ["read"] }\npath "b" {\n  policy = "read" policy = "write"\n}', 'policy'],
  ['name = "x"\npath "a" {}\nname = "y"', 'name'],
  ['path "a" { allowed_parameters = { "k" = [] "k" = ["v"] } }', '"k"'],
  ['path "a" { policy = <<EOF\npolicy = 1\nEOF\n policy = "read" }', 'policy'],
])('names the attribute that is set twice in one block: %j', (policy, name) => {
  expect(repeatedAttributes(policy)).toEqual([name]);
});

test.each([
  'path "a" { capabilities = ["read"] }\npath "a" { capabilities = ["list"] }',
  'path "a" {\n  capabilities = ["read"] # capabilities = ["list"]\n  // capabilities = []\n  /* capabilities = [] */\n}',
  'path "capabilities = {" {\n  capabilities = ["read"]\n}',
  'path "a" { allowed_parameters = { "k" = [] }\n denied_parameters = { "k" = [] } }',
  'path "a/{{identity.entity.id}}" { capabilities = ["read"] }',
  'path "a" { comment = <<-EOF\n    x = 1\n    x = 2\n    EOF\n}',
  // Engines read JSON with another parser, which takes the last value.
  '{"path": {"a": {"policy": "read", "policy": "write"}}}',
  '',
])('finds nothing in a policy that sets each once: %j', (policy) => {
  expect(repeatedAttributes(policy)).toEqual([]);
});

test.each([
  ['path "a" { capabilities = ["read"] }\npath "b" { capabilities = ["read"] }', []],
  ['path "a" { capabilities = ["read"] capabilities = ["list"] }', ['capabilities']],
  ['path "a" {\n  capabilities = ["read"] # capabilities = []\n}', []],
  ['path "a = a =" { capabilities = ["read"] }', []],
  ['path "a" { capabilities = ["read"] allowed_parameters = { "x" = [] "y" = [] } }', []],
  ['name = "a"\nname = "b"', ['name']],
])('the attributes that one block of %j sets twice are %j', (policy, repeated) => {
  expect(repeatedAttributes(policy)).toEqual(repeated);
});
