import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { terraformBinary } from '../../../src/terraform/run.js';
import { planIn } from '../../../src/terraform/stack-plan.js';

const ADDRESS = 'terraform_data.data["a"]';
const dir = mkdtempSync(path.join(tmpdir(), 'half-made-'));
const stack = { name: 'small', dir, configurationFile: path.join(dir, 'cdk.tf.json') };
const terraform = (...args: readonly string[]) => execFileSync(terraformBinary(), args, { cwd: dir, stdio: 'pipe' });

/** A protected object whose creation failed half way. */
beforeAll(() => {
  const data = { for_each: { a: '1' }, input: 'one', lifecycle: { prevent_destroy: true } };
  writeFileSync(stack.configurationFile, JSON.stringify({ resource: { terraform_data: { data } } }));
  terraform('init');
  terraform('apply', '-auto-approve');
  terraform('taint', ADDRESS);
}, 120_000);
afterAll(() => rmSync(dir, { recursive: true, force: true }));

test('a plan that only looks says how to keep a protected object that counts as half made', async () => {
  const plan = await planIn(stack);
  expect(plan.complaint).toContain(`untaint '${ADDRESS}'`);
  plan.dispose();
});

test('a deploy keeps it if it is whole, and leaves it to people otherwise', async () => {
  const notes: string[] = [];
  const note = (text: string) => void notes.push(text);
  const broken = await planIn(stack, { note, isWhole: async () => false });
  expect(broken.complaint).toContain(`untaint '${ADDRESS}'`);
  broken.dispose();
  expect(notes).toEqual([]);
  const whole = await planIn(stack, { note, isWhole: async ({ type }) => type === 'terraform_data' });
  expect(whole.complaint).toBeNull();
  whole.dispose();
  expect(notes).toEqual([expect.stringContaining(ADDRESS)]);
});
