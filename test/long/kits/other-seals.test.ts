import { randomUUID } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { sha256Of } from '../../../src/lib/index.js';
import { testEngine } from '../../support/engine/test-engine.js';
import { exitsWith, KitHolders } from '../../support/labs/kit-holders.js';
import { Lab } from '../../support/labs/lab.js';

test.concurrent.for(['peers', 'shamir'])(
  'with Vault and the seal %s, an interrupted offboarding closes later snapshots to old kits, and the new kits restore',
  { timeout: 1_200_000 },
  async (seal, { onTestFinished }) => {
    const name = `kits-${randomUUID().slice(0, 6)}`;
    const lab = Lab.installed(name);
    onTestFinished(() => lab.remove());
    const run = (line: string, code = 0) => exitsWith(code, lab, line.split(' '));
    const holders = await KitHolders.create(join(lab.home, 'people'), ['alice', 'bob', 'carol']);
    const path = await testEngine('1.21.4', 'vault');
    const engine = { name: 'vault', version: '1.21.4', path, sha256: await sha256Of(path) };
    holders.writeProject(lab, `Engine.file(${JSON.stringify(engine)})`, `Seal.${seal}()`);
    for (let round = 0; round < 3 && (await lab.tryDeploy()).text.includes('QRT-UNSEAL-NEEDED'); round += 1) {
      for (const holder of ['alice', 'bob']) {
        const { stdout: input } = await lab.quorate(['keys', 'decrypt', name, '--key', holders.key(holder)]);
        await lab.quorate(['unseal', name], { input });
      }
    }
    await run(`keys export ${name} --to old`);
    rmSync(join(lab.dir, 'holders/carol.asc'));
    await lab.deploy();

    const turn = (holder: string) =>
      run(`keys offboard ${name} carol --yes --clients-ready --key ${holders.key(holder)}`);
    expect(await turn('alice')).toContain('Give all clients');
    expect(await run(`status ${name}`)).toContain('The keys that carol knows are not all replaced');
    expect(await turn('alice')).toContain('Round 1 of 2 has 1 of 2');
    expect(await turn('bob')).toContain('Round 2 of 2 has 1 of 2');

    // What a kill leaves between the engine's answer to the last share and custody's record of it.
    const [entry, record] = [join(lab.store, 'custody/sealed/vault/entry'), join(lab.store, 'cluster/offboarding')];
    const unrecorded = readFileSync(entry);
    const { stdout: input } = await lab.quorate(['keys', 'decrypt', name, '--new', '--key', holders.key('alice')]);
    await exitsWith(0, lab, ['keys', 'verify', name], { input });
    writeFileSync(entry, unrecorded);
    writeFileSync(record, JSON.stringify({ ...JSON.parse(readFileSync(record, 'utf8')), unanswered: true }));
    if (seal === 'shamir') {
      expect(await turn('bob')).toContain('Round 2 of 2 has 1 of 2');
      expect(await turn('alice')).toContain('Round 1 of 2 has 1 of 2');
    }
    expect(await turn('bob')).toContain('Round 2 of 2 has 1 of 2');
    const kits = dirname(/Give (\S+) to alice/.exec(await turn('alice'))?.[1] ?? 'missing/kit');

    const { stdout: file } = await lab.quorate(['snapshot', 'pull', name, 'latest', '--to', holders.dir]);
    const restore = (dir: string) =>
      `restore ${name} --yes --snapshot ${file} ${holders.options(join(lab.dir, dir), 'alice', 'bob').join(' ')}`;
    const { cluster_id } = await lab.status();
    await run(`down ${name} --force`);
    rmSync(lab.store, { recursive: true, force: true });
    expect(await run(restore('old'), 1)).toContain('the kits do not open the snapshot');
    await run(restore(kits));
    expect(await lab.status()).toMatchObject({ healthy: true, cluster_id });
  },
);
