import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { hasVault } from '../../support/engine/test-engine.js';
import { Laptop, Original, programs } from '../../support/rehearse/laptop.js';

const PASSWORD = randomUUID();
const CHANGELOG = `## 2.0.1
### May 1, 2026

CHANGES:

* secrets/pki: Certificates are issued in another way.
* secrets/aws: Nobody here uses this.
`;

describe.runIf(hasVault('1.19.0'))('a rehearsal of Vault 1.19 that somebody else runs, sealed by Shamir', () => {
  let laptop: Laptop;
  let original: Original;
  let vaults: string[];

  beforeAll(async () => {
    [laptop, original] = await Promise.all([Laptop.open(), Original.start('vault@1.19.0')]);
    vaults = await programs('vault@1.19.0', 'vault@1.21.4', 'vault@2.0.1');
    await original.fill(PASSWORD);
    await original.root.audit.enable('file', { type: 'file', options: { file_path: original.server.auditFile } });
    await original.snapshot(laptop.path('sound.snap'));
    await original.root.policies.put('legacy', 'path "a" {\n capabilities = ["read"]\n capabilities = ["list"]\n}');
    await original.snapshot(laptop.path('vault.snap'));
    laptop.write('logins.json', JSON.stringify({ 'auth/userpass/login/alice': { password: PASSWORD } }));
    laptop.write('init.txt', original.shares.map((share, index) => `Unseal Key ${index + 1}: ${share}\r\n`).join(''));
    laptop.published.set('/vault/CHANGELOG.md', CHANGELOG);
    laptop.published.set(
      '/vault/index.json',
      JSON.stringify({ versions: { '1.21.4': {}, '2.0.1': {}, '2.1.0-rc1': {}, '2.1.0+ent': {} } }),
    );
  });
  afterAll(async () => {
    await original?.server.stop();
    laptop?.close();
  });

  test('finds its version, passes 1.21 on the way to the newest release, and names the policy that these refuse', async () => {
    const audited = await original.server.audit();
    const files = ['report.html', 'report.md', 'report.json'];
    const outs = files.flatMap((file) => ['--out', file]);
    const report = await laptop.report(
      ['--snapshot', 'vault.snap', '--to', 'newest', '--logins', 'logins.json', ...outs, ...vaults],
      {
        input: original.shares.slice(1).join('\n'),
      },
    );
    expect(report).toMatchObject({
      exitCode: 1,
      verdict: 'breaks',
      from: 'vault@1.19.0',
      to: 'vault@2.0.1',
      untried: [],
    });
    expect(report.runs.map(({ release, failed }) => [release, failed])).toEqual([
      ['vault@1.19.0', 0],
      // The policy, a token with it, writing it back, and the large plaintext.
      ['vault@1.21.4', 4],
      ['vault@2.0.1', 4],
    ]);
    for (const run of report.runs) expect(Math.min(run.restart_ms ?? 0, run.memory_bytes / 1e7)).toBeGreaterThan(1);
    expect(report.breaks).toMatchObject([
      { release: 'vault@1.21.4', kind: 'policy', subject: 'legacy', cure: expect.stringContaining('Keep the last') },
      { release: 'vault@1.21.4', kind: 'limit', cure: expect.stringContaining('max_json_string_value_length') },
    ]);
    expect(report.tried).toMatchObject({
      audit: 1,
      role: 1,
      mount: 5,
      policy: 3,
      login: 3,
      secret: 1,
      ciphertext: 2,
      certificate: 1,
      identity: 2,
    });
    expect(report.changelog).toEqual([
      { release: 'vault@2.0.1', text: 'secrets/pki: Certificates are issued in another way.', concerns: ['pki/'] },
    ]);
    expect(report.steps.join('\n')).toContain('unseal it with 2 of the 3 shares');
    expect(report.printed).toMatch(
      /Isolated: the copy reaches nothing\. .* only interface is lo, and 1 address of the cluster cannot be reached/s,
    );

    const said = [report.printed, ...files.map((file) => laptop.read(file))];
    for (const text of said) expect(text).toContain('legacy');
    const secrets = [
      PASSWORD,
      original.token,
      ...original.shares.flatMap((share) => [share, Buffer.from(share, 'base64').toString('hex')]),
    ];
    expect(secrets.filter((secret) => said.some((text) => text.includes(secret)))).toEqual([]);
    expect(await original.server.audit(), "the copy wrote into the original's audit log").toBe(audited);
    expect(laptop.leftovers()).toEqual([]);
  });

  test('moves it to OpenBao, from a snapshot that was unpacked and the file that `operator init` wrote', async () => {
    laptop.write('sound.tar', gunzipSync(readFileSync(laptop.path('sound.snap'))));
    const args = [
      '--snapshot',
      'sound.tar',
      '--to',
      'openbao@2.7.2',
      '--shares',
      'init.txt',
      '--logins',
      'logins.json',
    ];
    const { exitCode, stdout, all } = await laptop.rehearse([...args, ...vaults]);
    expect(exitCode, all).toBe(0);
    expect(stdout).toMatch(
      /openbao@2\.7\.2 .* \d+ passed\n.*\nNo break found in the upgrade from vault@1\.19\.0 to openbao@2\.7\.2; 3 of 3 roles and keys tried/s,
    );
    expect(stdout).toContain('Give a copy of it with --changelog FILE');
  });

  test('refuses wrong shares, and leaves nothing', async () => {
    laptop.write('sound.snap.gz', gzipSync(readFileSync(laptop.path('sound.snap'))));
    const other = Buffer.alloc(33, 7).toString('base64');
    const args = ['--snapshot', 'sound.snap.gz', '--to', 'vault@1.21.4', ...vaults];
    const { exitCode, all } = await laptop.rehearse(args, { input: `${original.shares[0]}\n${other}\n` });
    expect([exitCode, all]).toEqual([2, expect.stringContaining('QRT-WRONG-SHARE: the copy rejects the key shares')]);
    expect(laptop.leftovers()).toEqual([]);
  });

  test('runs no build that its vendor did not make, unless it is named', async () => {
    const { exitCode, all } = await laptop.rehearse(['--snapshot', 'sound.snap', '--to', 'vault@1.21.4']);
    expect([exitCode, all]).toEqual([
      2,
      expect.stringMatching(/vendor's binary of vault@1\.19\.0 is not available.*--program FILE/s),
    ]);
  });

  test.each([
    ['an older release', ['--snapshot', 'vault.snap', '--to', 'vault@1.18.0'], 'is not an upgrade'],
    ['another kind of file', ['--snapshot', 'init.txt', '--to', 'vault@2.0.1'], 'vault operator migrate'],
    ['half a snapshot', ['--snapshot', 'half.snap', '--to', 'vault@2.0.1'], 'QRT-SNAPSHOT-BROKEN'],
    ['a token without TLS', ['--from', 'http://vault.invalid:8200', '--to', 'vault@2.0.1'], 'Nothing was sent'],
  ])('refuses %s with the fix', async (_, args, words) => {
    laptop.write('half.snap', readFileSync(laptop.path('vault.snap')).subarray(0, 9_000));
    const { exitCode, all } = await laptop.rehearse(args);
    expect([exitCode, all]).toEqual([2, expect.stringContaining(words)]);
    expect(laptop.leftovers()).toEqual([]);
  });
});
