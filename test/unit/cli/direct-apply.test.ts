import { expect, test } from 'vitest';
import { directApplyOf } from '../../../src/cli/deploy/direct-apply.js';

test.each([
  ['npx cdktf deploy prod-config --auto-approve', { stacks: ['prod-config'] }],
  ['npx cdktf-cli@0.21.0 apply prod *-config', { stacks: ['prod', '*-config'] }],
  ['cdktf --log-level info deploy prod-config', { stacks: ['prod-config'] }],
  ['terraform apply', { terraform: 'terraform', dir: '.' }],
  ['npx quorate store exec prod -- /opt/tofu -chdir=a/b apply saved', { terraform: '/opt/tofu', dir: 'a/b' }],
  ['terraform apply -destroy', null],
  ['terraform plan -out apply', null],
  ['npx cdktf diff prod-config', null],
  ['npx quorate deploy prod-config', null],
  ['vault kv get secret/terraform', null],
])('exec recognizes what "%s" applies', (line, expected) => {
  expect(directApplyOf(line.split(' '))).toEqual(expected);
});
