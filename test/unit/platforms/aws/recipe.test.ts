import { expect, onTestFinished, test } from 'vitest';
import { CARRIED, CARRIED_13 } from '../../../../src/image/index.js';
import { amiRecipe } from '../../../../src/platforms/aws/recipe.js';

test("the AMI's recipe is pinned: a change replaces every machine", () => {
  expect(amiRecipe(null, 'amd64')).toBe('sha256:62069adac99bd98dd9e17e6af14291bf7d968de392c5496b0a50789d86eeaa59');
});

test.each([
  [12, CARRIED],
  [13, CARRIED_13],
])('another package for Debian %d changes the recipe', (_, packages) => {
  const before = amiRecipe(null, 'arm64');
  Reflect.set(packages.arm64, 'other.deb', 'f'.repeat(64));
  onTestFinished(() => void Reflect.deleteProperty(packages.arm64, 'other.deb'));
  expect(amiRecipe(null, 'arm64')).not.toBe(before);
});
