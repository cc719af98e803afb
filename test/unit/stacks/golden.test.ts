import { afterAll, describe, expect, it } from 'vitest';
import { ProdStack } from '../../../stacks/prod.js';
import { replaceAssets } from '../../support/image/assets.js';
import { assets, RECIPIENTS, removeAssets, synthesise } from '../../support/stacks/synth.js';

const dir = replaceAssets();

describe('the stack prod', () => {
  afterAll(() => removeAssets(dir.assets));

  it('is exactly what was reviewed', async () => {
    dir.assets = assets();
    const { text } = synthesise(dir.assets, (app) => new ProdStack(app, 'prod', RECIPIENTS));
    // Values that follow from the sources and not from the stack.
    const stable = text
      .replaceAll(/sha256:[0-9a-f]{64}/g, 'sha256:IMAGE')
      .replaceAll(/0\.1\.0-h[0-9a-f]{10}/g, '0.1.0-hPROVIDER')
      .replaceAll(/"project_dir": "[^"]*"/g, '"project_dir": "PROJECT"');
    await expect(stable).toMatchFileSnapshot('golden/prod.json');
  });
});
