import { expect, test } from 'vitest';
import { bootstrapRecipe, rootTokenRecipe } from '../../../../src/cli/keys/recipes.js';

test.each([bootstrapRecipe, rootTokenRecipe])(
  'holders of an adopted cluster need no export and no gpg (%#)',
  (recipe) => {
    const holding = { holders: 5, threshold: 3, keyFile: undefined };
    expect(recipe('prod', holding).join()).toMatch(/keys export.*gpg/);
    expect(recipe('prod', { ...holding, hasPlainShares: true }).join()).not.toMatch(/export|gpg/);
  },
);
