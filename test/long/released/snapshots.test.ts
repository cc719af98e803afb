import { cpSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { testEngine } from '../../support/engine/test-engine.js';
import { Frozen, RELEASES, SECRET } from '../../support/frozen/releases.js';
import { Lab } from '../../support/labs/lab.js';
import { mainOf } from '../../support/labs/main-of.js';

const STATIC_KEY = 'working/keys/seal';

// The manual's restore without the store. It uses no frozen certificate, because those expire.
test.for(RELEASES)('the snapshot of $commit is restored with its shares, and has its secret', async (release) => {
  const { engine, seal, commit } = release;
  const frozen = new Frozen(release);
  onTestFinished(() => frozen.remove());
  const props = {
    engine: `Engine.${engine.name}('${engine.version}')`,
    nodes: '1',
    // What was pulled from a lab with a transit seal is an escrow snapshot.
    seal: `Seal.${seal === 'transit' ? 'shamir' : seal}()`,
  };
  const main = (environment: string) => mainOf([{ environment, standbyOf: "process.env['STANDBY_OF']" }], props);
  const lab = Lab.create({ label: 'thawed', main });
  onTestFinished(() => lab.remove());
  const quorate = async (args: readonly string[], input = '') => {
    const { exitCode, stdout, text } = await lab.quorate(args, { input });
    expect(exitCode, text).toBe(0);
    return stdout;
  };

  const files = frozen.files('shares', /\.pgp$/);
  const shares: string[] = [];
  for (const key of frozen.files('keys'))
    shares.push(await quorate(['keys', 'decrypt', '--key', key, '--file', ...files]));
  if (seal === 'static') cpSync(path.join(frozen.store, STATIC_KEY), path.join(lab.store, STATIC_KEY));
  await lab.deploy({ STANDBY_OF: 'outside' });
  await quorate(['adopt', lab.environment, '--snapshot', frozen.snapshot], shares.join('\n'));
  await lab.deploy();

  expect(await lab.status()).toMatchObject({ healthy: true, cluster_id: frozen.clusterId });
  const read = [await testEngine(engine.version, engine.name), 'read', `-field=${SECRET.field}`, SECRET.path];
  expect(await quorate(['exec', lab.environment, '--', ...read])).toBe(commit);
});
