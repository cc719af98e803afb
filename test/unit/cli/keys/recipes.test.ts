import { expect, test } from 'vitest';
import { bootstrapRecipe, rootTokenRecipe } from '../../../../src/cli/keys/recipes.js';

test.each([bootstrapRecipe, rootTokenRecipe])(
  'holders of an adopted cluster enter their shares, and others use their PGP keys (%#)',
  (recipe) => {
    const holding = { holders: 5, threshold: 3, keyFile: undefined };
    expect(recipe('prod', holding).join()).toMatch(/3 of the 5 holders.*PGP key/);
    expect(recipe('prod', { ...holding, hasPlainShares: true }).join()).not.toMatch(/export|PGP/);
  },
);
