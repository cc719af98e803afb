import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { deployed } from '../../src/cli/day-two.js';
import { readPeerSeal } from '../../src/cluster/index.js';
import { MasterKey, masterKey } from '../../src/custody/index.js';
import { openEnvironment } from '../../src/environment/index.js';
import { runOperation } from '../../src/operations/job/run.js';
import { rotateRootJob } from '../../src/operations/keys/rotate-root.js';
import { opensKeyring, reachableKeys, rootKeyIn, storageOf } from '../support/engine/keyring.js';
import { LabAccess } from '../support/labs/lab-access.js';
import { clusterOfOneHolder } from '../support/labs/one-holder.js';

const TOKEN = 'Get the first admin token:';

const commandsIn = (text: string) => [...text.matchAll(/`([^`]+)`/g)].map(([, command = '']) => command);

describe('the only holder of a cluster with the peer seal', () => {
  const { lab, key, type, addHolder, backUp, killAfterRotation, decrypt, keysStatus } = clusterOfOneHolder(
    'Seal.peers()',
    3,
  );
  const old = { shares: [''], snapshot: '' };
  const opensWith = async (shares: readonly string[], file: string) =>
    (await lab.quorate(['keys', 'verify', '--snapshot', file], { input: shares.join('\n') })).text;
  let bob: string;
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

  test('is not asked for the share at a terminal', async () => {
    const asked = `npx quorate keys root ${lab.environment} --plan`;
    const { text } = await lab.run('script', ['-qec', asked, '/dev/null'], { input: '\n' });
    expect(text).toMatch(/using the share of .*generates a root token/s);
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

  test('adds two holders: the deploy closes new snapshots to the old shares, and the status tells what remains', async () => {
    old.shares = [await decrypt('--seal'), await decrypt()];
    old.snapshot = await backUp();
    bob = await addHolder('bob');
    await addHolder('carol');
    const { text } = await lab.deploy();
    expect(text).toMatch(/ destroyed after /);
    expect(text).not.toMatch(/Next:|admin token|Back up/);
    expect(await opensWith(old.shares, old.snapshot)).toContain('verified');
    expect(await opensWith(old.shares, await backUp())).toContain('QRT-WRONG-SHARE');
    expect(await keysStatus()).toMatchObject({ effective_threshold: 1, rekey_due: true });
    expect(await type('npx quorate doctor ENV')).toMatch(/^warn +keys .*not in effect/m);
  });

  test('rekeys to 2 of 3, is killed and resumes: the old shares and an old snapshot open no new one', {
    timeout: 600_000,
  }, async () => {
    const master = new MasterKey(Buffer.from(old.shares[0] ?? '', 'hex'));
    const sealKeys = [1, 2, 3].map((generation) => master.keyOf(generation).key);
    const known = reachableKeys(await storageOf(path.resolve(lab.dir, old.snapshot)), sealKeys);
    const opens = async (file: string) => {
      const storage = await storageOf(path.resolve(lab.dir, file));
      return reachableKeys(storage, known).some((one) => opensKeyring(storage, one));
    };
    expect(await opens(await backUp())).toBe(true);

    await killAfterRotation('rekey', await decrypt());
    const resumed = await type('npx quorate keys decrypt ENV | npx quorate keys rekey ENV');
    expect(resumed).toContain('3 new shares');
    expect(resumed).not.toContain('generates a new root key');
    expect(await type('npx quorate keys decrypt ENV --new | npx quorate keys verify ENV')).toContain('1/2 shares');
    secondShare = await decrypt(`--new ${bob}`);
    const verified = await lab.quorate(['keys', 'verify', lab.environment], { input: secondShare });
    expect(verified.text).toContain('new shares are in use');
    expect((await lab.quorate(['login', lab.environment])).text).toContain('2 of the 3 holders');

    const later = await backUp();
    expect([await opens(old.snapshot), await opens(later)]).toEqual([true, false]);
    const current = await Promise.all(['', bob, '--seal', `--seal ${bob}`].map((options) => decrypt(options)));
    expect(await opensWith(current, later)).toContain('verified');
    expect(await opensWith(old.shares, old.snapshot)).toContain('verified');
    expect(await keysStatus()).toMatchObject({ effective_threshold: 2, also_opened_by: [], rekey_due: false });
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
    later.delete('core/upgrade/2');

    const first = (await snapshots.list()).find(({ reason }) => reason === 'before the root key was rotated');
    const old = await storageOf(snapshots.archiveOf(first?.id ?? ''));
    expect(opensKeyring(old, rootKeyIn(old, before.current) ?? '')).toBe(true);
    const known = reachableKeys(later, reachableKeys(old, [before.current, before.next]));
    expect(known.some((one) => opensKeyring(later, one))).toBe(false);
    expect(opensKeyring(later, rootKeyIn(later, (await sealKey()).current) ?? '')).toBe(true);
  });
});

describe('the only holder of a cluster with the Shamir seal', () => {
  const { lab, type, decrypt } = clusterOfOneHolder('Seal.shamir()', 1);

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

  test('offboards an administrator: her password, entities and tokens end before any key is replaced', async () => {
    const { stdout: root } = await lab.quorate(['keys', 'root', lab.environment], { input: await decrypt() });
    const asRoot = (args: readonly string[]) => lab.quorate(args, { variables: { VAULT_TOKEN: root } });
    const access = new LabAccess(lab);
    onTestFinished(() => access.close());
    const client = await access.plain((await lab.status()).nodes[0]?.address ?? '');
    const users = ['userpass/login/carol', 'company/login/c.smith', 'userpass/login/bob'];
    const password = randomUUID();
    for (const mount of ['userpass', 'company']) await client.withToken(root).auth.enable(mount, { type: 'userpass' });
    for (const user of users)
      await client.withToken(root).write(`auth/${user.replace('login', 'users')}`, { password });
    const logIn = async (user: string) =>
      String((await client.write(`auth/${user}`, { password })).auth?.['client_token']);
    const tokens = await Promise.all(users.map(logIn));
    const working = async () => {
      const lookups = tokens.map((token) => client.withToken(token).read('auth/token/lookup-self'));
      const attempts = await Promise.allSettled([...users.map(logIn), ...lookups]);
      return attempts.map(({ status }) => (status === 'fulfilled' ? 'yes' : 'no')).join(' ');
    };
    const list = path.join(lab.dir, `stacks/administrators/${lab.environment}.txt`);
    mkdirSync(path.dirname(list), { recursive: true });
    writeFileSync(list, 'bob\ncarol\n');
    const offboard = ['keys', 'offboard', lab.environment, 'carol', '--no-share', '--yes'];
    const authorities = () => readFileSync(path.join(lab.store, 'ca.pem'), 'utf8').match(/BEGIN CERTIFICATE/g);

    expect((await lab.quorate(offboard)).text).toMatch(/Not finished yet:\s+An administrator runs/);
    expect(await working()).toBe('yes yes yes yes yes yes');
    expect(await type('npx quorate doctor ENV')).toMatch(/^warn +keys .*carol.*logins may still work/m);
    expect((await asRoot([...offboard, '--login', 'c.smith'])).text).toMatch(
      /Not finished yet:\s+Remove carol from stacks/,
    );
    expect(await working()).toBe('no no yes no no yes');
    expect(authorities()).toHaveLength(1);
    rmSync(list);
    expect((await asRoot(offboard)).text).toMatch(/Not finished yet:\s+Give all clients/);
    expect(authorities()).toHaveLength(2);
  });
});
