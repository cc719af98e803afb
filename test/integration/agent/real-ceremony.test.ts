import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ceremonyEngine } from '../../../src/cluster/index.js';
import { type Bootstrapped, bootstrapped } from '../../support/agent/bootstrapped.js';
import { hasVault, testEngine } from '../../support/engine/test-engine.js';

const RELEASES = [
  { name: 'openbao', version: '2.7.2' },
  { name: 'vault', version: '2.0.1' },
] as const;
const REFUSED = { name: 'EngineError' };

const present = RELEASES.filter(({ name, version }) => name === 'openbao' || hasVault(version));

describe.each(present)('ceremonies of a real $name $version', (release) => {
  let cluster: Bootstrapped;
  beforeAll(async () => {
    cluster = await bootstrapped(await testEngine(release.version, release.name), release);
  }, 300_000);
  afterAll(() => cluster?.stop(), 30_000);

  const throughAgent = async () => {
    const platform = { agent: async () => cluster.machine.agent };
    const access = { platform } as unknown as Parameters<typeof ceremonyEngine>[0]['access'];
    return await ceremonyEngine({ access, spec: { engine: release } }, cluster.id);
  };

  it('cannot be begun, read or ended through its port', async () => {
    const { port } = cluster;
    for (const api of [port.generateRoot(), port.rekey('unseal'), port.rekey('recovery')]) {
      await expect(api.status()).rejects.toMatchObject(REFUSED);
    }
    await expect(port.generateRoot().start()).rejects.toMatchObject(REFUSED);
    await expect(port.generateRoot().cancel()).rejects.toMatchObject(REFUSED);
  });

  it('work through its agent, and need no warning but of standbys that pass them on', async () => {
    const { engine, caution } = await throughAgent();
    expect(caution).toEqual(
      release.name === 'vault'
        ? ''
        : expect.stringMatching(/port 8200 of a standby can cancel this .*upgrade to 2\.7\.3/),
    );
    const ceremony = engine.generateRoot();
    const { nonce } = await ceremony.start();
    await expect(cluster.port.generateRoot().cancel()).rejects.toMatchObject(REFUSED);
    expect(await ceremony.update(cluster.share, nonce)).toMatchObject({ complete: true });
    expect(await engine.rekey('unseal').status()).toMatchObject({ started: false });
  });
});
