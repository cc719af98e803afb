import { expect, test } from 'vitest';
import { repeatedAttributes } from '../../../../src/operations/adopt/inspect.js';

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
