import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { approvalKeyOfStack, approvalKeyOfVariable } from '../../../src/cli/review-key.js';
import { emptyProject } from '../../support/cli/project.js';

let dir: string;
const notes: string[] = [];
const keyOfStack = () => approvalKeyOfStack('prod', (text) => notes.push(text));

beforeEach(async () => {
  notes.length = 0;
  vi.stubEnv('QUORATE_APPROVAL_KEY', '');
  vi.stubEnv('CI', '');
  dir = await emptyProject();
  vi.spyOn(process, 'cwd').mockReturnValue(dir);
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

test('a key that could be guessed is refused', () => {
  expect(() => approvalKeyOfVariable({ QUORATE_APPROVAL_KEY: 'short' })).toThrow(/has 5 characters/);
  expect(approvalKeyOfVariable({ QUORATE_APPROVAL_KEY: ` ${'k'.repeat(32)}\n` })).toBe('k'.repeat(32));
  expect(approvalKeyOfVariable({})).toBeUndefined();
});

test('a stack has one key, made when it is first needed', async () => {
  const key = await keyOfStack();
  expect(key).toMatch(/^[0-9a-f]{64}$/);
  expect(await keyOfStack()).toBe(key);
  expect(notes).toEqual([]);
});

test('a CI runner whose store is gone after the job creates no key, and says so', async () => {
  vi.stubEnv('CI', 'true');
  expect(await keyOfStack()).toBeUndefined();
  expect(notes).toEqual([expect.stringContaining('set QUORATE_APPROVAL_KEY')]);
});

test('there is no key if the store cannot be opened, and a note says why', async () => {
  mkdirSync(join(dir, '.quorate'));
  writeFileSync(join(dir, '.quorate/prod'), 'a file where the folder should be');
  expect(await keyOfStack()).toBeUndefined();
  expect(notes).toEqual([expect.stringContaining('an approval will not cover masked values')]);
});
