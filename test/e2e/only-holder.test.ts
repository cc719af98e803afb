import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { deployed } from '../../src/cli/day-two.js';
import { readPeerSeal } from '../../src/cluster/index.js';
import { createPersonalKey, decryptMessage, masterKey } from '../../src/custody/index.js';
import { openEnvironment } from '../../src/environment/index.js';
import { runOperation } from '../../src/operations/job/run.js';
import { rotateRootJob } from '../../src/operations/keys/rotate-root.js';
import { opensKeyring, reachableKeys, rootKeyIn, storageOf } from '../support/engine/keyring.js';
import { Lab } from '../support/labs/lab.js';
import { mainOf } from '../support/labs/main-of.js';
import { engineOf } from '../support/labs/openbao.js';
import { person } from '../support/labs/people.js';

const TOKEN = 'Get the first admin token:';

/** A cluster whose only share holder has a key as `quorate init` generates it, and no gpg. */
function clusterOfOneHolder(seal: string, nodes: number) {
  const home = mkdtempSync(path.join(tmpdir(), 'holder-'));
  const variables = { XDG_CONFIG_HOME: home, PATH: `${home}:${process.env['PATH']}` };
  const main = (environment: string) =>
    `import { shareHolders } from '../src/constructs/index.js';\nconst recipients = shareHolders('holders');\n${mainOf(
      [{ environment }],
      {
        engine: engineOf('openbao'),
        seal,
        nodes: String(nodes),
        custody: 'Custody.pgp({ recipients, threshold: Math.floor(recipients.length / 2) + 1 })',
      },
    )}`;
  const lab = Lab.create({ label: 'holder', main, variables });
  const key = { file: '' };
  beforeAll(async () => {
    const { file, publicKey } = await createPersonalKey(variables, 'operator');
    key.file = file;
    mkdirSync(path.join(lab.dir, 'holders'));
    writeFileSync(path.join(lab.dir, 'holders/a.asc'), publicKey);
    writeFileSync(path.join(home, 'npx'), '#!/bin/sh\nshift\nexec node bin/quorate.mjs "$@"\n', { mode: 0o755 });
    writeFileSync(path.join(home, 'gpg'), '#!/bin/sh\nexit 127\n', { mode: 0o755 });
  });
  afterAll(async () => {
    await lab.remove();
    rmSync(home, { recursive: true });
  });
  /** Types a line, with ENV for the environment. It has to succeed. */
  async function type(line: string): Promise<string> {
    const { exitCode, text } = await lab.run('sh', ['-ec', line.replaceAll(/\bENV\b/g, lab.environment)]);
    expect(exitCode, text).toBe(0);
    return text;
  }
  return { lab, key, type };
}

const commandsIn = (text: string) => [...text.matchAll(/`([^`]+)`/g)].map(([, command = '']) => command);

describe('the only holder of a cluster with the peer seal', () => {
  const { lab, key, type } = clusterOfOneHolder('Seal.peers()', 3);
  let steps: string;
  let secondShare: string;

  test('is told by the first deploy how to get an admin token, and what to back up', async () => {
    const { text } = await lab.deploy();
    steps = text.slice(text.indexOf(TOKEN));
    expect(steps).toContain(`store        .quorate/${lab.environment} `);
    expect(steps).toContain(`state        .quorate/${lab.environment}/terraform.tfstate`);
    expect(steps).toContain(`private key  ${key.file} `);
    const said = await type([...commandsIn(steps), 'npx quorate exec ENV -- bao token lookup'].join('\n'));
    expect(said).toMatch(/policies +\[root\]/);
    expect(said).toMatch(/seal-share-1-.*snapshots\/\S+\.snap/s);
  });

  test('verifies those files against each other, which closes a risk that doctor and status report', async () => {
    expect(await type('npx quorate doctor ENV')).toMatch(/^warn +if store lost .*not verified/m);
    const verify = 'npx quorate keys verify ENV --snapshot snapshots/*.snap';
    expect(await type(`npx quorate keys decrypt --file shares/*.pgp | ${verify}`)).toContain(
      'verified: the seal shares',
    );
    expect(await type('npx quorate status ENV')).toMatch(
      /^recovery risks: store only on this workstation, only one share holder; /m,
    );
  });

  test('is told the same by login', async () => {
    const { exitCode, stdout, stderr } = await lab.quorate(['login', lab.environment]);
    expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
    expect(stderr).toContain(`QRT-ROLE: ${lab.environment} has no admin login`);
    expect(commandsIn(stderr)).toEqual(commandsIn(steps).slice(0, 1));
  });

  test('is told how to enter the share when a terminal asks for it', async () => {
    const asked = `npx quorate keys root ${lab.environment}`;
    const { text } = await lab.run('script', ['-qec', asked, '/dev/null'], { input: '\n' });
    expect(text).toContain(`put \`npx quorate keys decrypt ${lab.environment} |\` before this command`);
  });

  test('unseals it with the share of the seal after a power cut of all nodes', async () => {
    const { faults } = await openEnvironment(lab.dir, lab.environment).platformClient();
    const ids = (await lab.status()).nodes.map(({ id }) => id);
    for (const id of ids) await faults.cutPower(id);
    for (const id of ids) await faults.start(id);
    await expect
      .poll(async () => JSON.stringify(await lab.status()), { timeout: 60_000 })
      .toContain('QRT-SEAL-KEY-NEEDED');
    const said = await type('npx quorate keys decrypt ENV --seal | npx quorate unseal ENV --shares');
    expect(said.match(/ unsealed/g)).toHaveLength(3);
    await expect.poll(() => lab.status(), { timeout: 60_000 }).toMatchObject({ healthy: true });
  });

  test('decrypts exported shares with a backup of the key, and gets nothing without it', async () => {
    const { stdout: share } = await lab.quorate(['keys', 'decrypt', lab.environment]);
    expect(share).toMatch(/^[0-9a-f]{64,66}$/);
    const backup = path.join(lab.dir, 'backup.asc');
    renameSync(key.file, backup);
    const without = await lab.quorate(['keys', 'decrypt', lab.environment]);
    const both = await type('npx quorate keys decrypt --key backup.asc --file shares/*.pgp');
    renameSync(backup, key.file);
    expect(without).toMatchObject({ exitCode: 1, stdout: '', stderr: expect.stringContaining('QRT-PRIVATE-KEY') });
    expect(both.split('\n')).toEqual([expect.stringMatching(/^[0-9a-f]{64}$/), share]);
  });

  test('adds a second holder, and that deploy does not repeat the first steps', async () => {
    const bob = await person('Bob');
    writeFileSync(path.join(lab.dir, 'holders/b.asc'), bob.armored);
    const { text } = await lab.deploy();
    expect(text).toMatch(/ destroyed after /);
    expect(text).not.toMatch(/Next:|admin token|Back up/);
    expect(await type('npx quorate keys decrypt ENV | npx quorate keys rekey ENV')).toContain('2 new shares');
    expect(await type('npx quorate keys decrypt ENV --new | npx quorate keys verify ENV')).toContain('1/2 shares');
    const his = await type('npx quorate keys export ENV --new --to new >/dev/null; base64 new/share-2-*');
    const input = await decryptMessage(his, bob.pair);
    secondShare = input;
    expect((await lab.quorate(['keys', 'verify', lab.environment], { input })).text).toContain('new shares are in use');
    expect((await lab.quorate(['login', lab.environment])).text).toContain('2 of the 2 holders');
  });

  test('rotates the root key with the second holder, and the old keys do not open a later snapshot', async () => {
    const { environment, spec } = await deployed(lab.dir, lab.environment);
    const { store, working, snapshots } = environment;
    const sealKey = async () => {
      const { fingerprint, generation } = await readPeerSeal(store);
      const master = await masterKey(working, fingerprint);
      return { current: master.keyOf(generation).key, next: master.keyOf(generation + 1).key };
    };
    const before = await sealKey();
    expect(await type('npx quorate keys decrypt ENV | npx quorate keys rotate ENV --root')).toContain('1/2 shares');
    // The engine deletes its upgrade entry after two minutes, for which only long/root-key waits.
    const withoutWait: ReturnType<typeof rotateRootJob> = async (...given) => {
      const job = await rotateRootJob(secondShare)(...given);
      return { ...job, steps: job.steps.filter(({ step }) => step.type !== 'await-keyring-cleanup') };
    };
    const quiet = { signal: new AbortController().signal, progress: () => undefined };
    const { rotated } = await runOperation(environment, spec, 'keys-rotate-root', withoutWait, quiet);
    const later = new Map(await storageOf(snapshots.archiveOf(rotated?.snapshot ?? '')));
    later.delete('core/upgrade/1');

    const first = (await snapshots.list()).find(({ reason }) => reason === 'before the root key was rotated');
    const old = await storageOf(snapshots.archiveOf(first?.id ?? ''));
    expect(opensKeyring(old, rootKeyIn(old, before.current) ?? '')).toBe(true);
    const known = reachableKeys(later, reachableKeys(old, [before.current, before.next]));
    expect(known.some((one) => opensKeyring(later, one))).toBe(false);
    expect(opensKeyring(later, rootKeyIn(later, (await sealKey()).current) ?? '')).toBe(true);
  });
});

describe('the only holder of a cluster with the Shamir seal', () => {
  const { lab, type } = clusterOfOneHolder('Seal.shamir()', 1);

  test('gets the first steps from the deploy that succeeds, alongside its JSON', async () => {
    const deploy = () => lab.quorate(['deploy', lab.environment, '--auto-approve', '--json']);
    const held = await deploy();
    expect(held.text).toContain('QRT-UNSEAL-NEEDED');
    expect(held.text).not.toContain(TOKEN);
    await type('npx quorate keys decrypt ENV | npx quorate unseal ENV');
    const { stdout, stderr } = await deploy();
    expect(JSON.parse(stdout)).toMatchObject({ result: 'applied' });
    expect(stderr).toContain(TOKEN);
  });
});
