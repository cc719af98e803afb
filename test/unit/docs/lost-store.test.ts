import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { missingStore, outdatedStore } from '../../../src/state/index.js';
import { MemoryStore } from '../../support/state/memory-store.js';

test.each([
  ['store-and-state', 'Restore a snapshot to new machines'],
  ['restore', 'Without the store, or after a destroy'],
])('the guide %s verifies the shares before it stops a node', (page, heading) => {
  const text = readFileSync(new URL(`../../../docs/guides/${page}.md`, import.meta.url), 'utf8');
  const steps =
    text
      .split(`# ${heading}\n`)[1]
      ?.split('\n#')[0]
      ?.split(/^\d\. /m)
      .slice(1) ?? [];
  const check = steps.findIndex((step) => step.includes('keys verify --snapshot'));
  expect(check).toBeGreaterThanOrEqual(0);
  expect(steps.findIndex((step) => /\bstop\b/i.test(step))).toBeGreaterThan(check);
});

test.each([missingStore, outdatedStore])('the error for a lost store says to keep the nodes running (%#)', (error) => {
  expect(error({ name: 'prod', store: new MemoryStore() }, 'it runs').fix).toContain('stop and restart no node');
});
