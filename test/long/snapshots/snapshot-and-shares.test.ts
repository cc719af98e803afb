import { copyFileSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { readPeerSeal } from '../../../src/cluster/index.js';
import { decryptMessage } from '../../../src/custody/index.js';
import { generationsIn } from '../../../src/snapshots/index.js';
import { threePeople } from '../../support/labs/holders.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { changeImage } from '../../support/labs/other-image.js';
import { type Person, stacksFor } from '../../support/labs/people.js';
import { oneEngine } from '../../support/soak.js';

const SECRET = { value: 'from the beginning' };
const WAITING = { STANDBY_OF: 'outside' };

// Three people hold the shares, and two are needed. Each test restores what an earlier one has left.
describe.each(oneEngine('vault'))('a snapshot and shares of %s', (engine) => {
  let people: readonly Person[];
  let binary: string;
  let origin: Lab;
  let clusterId: string | null;
  let rootToken: string;
  let shares: { recovery: string[]; seal: string[] };
  const files = { first: '', rotated: '', escrow: '', shamir: '' };
  const computers: Lab[] = [];

  const project = (seal: string, nodes: number, environment?: string) => {
    const stack = (name: string) => ({ environment: name, standbyOf: "process.env['STANDBY_OF']" });
    const main = (name: string) =>
      stacksFor([stack(name)], people, binary, seal, engine).replace('    custody:', `    nodes: ${nodes},\n$&`);
    const lab = Lab.create({ label: 'lost', main, ...(environment && { environment }) });
    symlinkSync(binary, path.join(lab.dir, 'engine'));
    return lab;
  };
  /** A new project with waiting machines, and nothing of the old one but this file, without its manifest. */
  const newComputer = async (seal: string, nodes: number, file: string) => {
    const lab = project(seal, nodes, origin.environment);
    computers.push(lab);
    copyFileSync(file, path.join(lab.dir, 'kept.snap'));
    await lab.deploy(WAITING);
    return lab;
  };
  const succeeds = async (lab: Lab, args: readonly string[], input: readonly string[] = []) => {
    const { exitCode, stdout, text } = await lab.quorate(args, { input: input.join('\n') });
    expect(exitCode, text).toBe(0);
    expect(input.filter((share) => text.includes(share))).toEqual([]);
    return stdout;
  };
  const adopt = (lab: Lab, file = 'kept.snap') => ['adopt', lab.environment, '--snapshot', file];
  const refusal = async (lab: Lab, args: readonly string[], input: readonly string[] = []) => {
    const { exitCode, text } = await lab.quorate(args, { input: input.join('\n') });
    expect(exitCode, text).toBe(1);
    return text.replaceAll(/\s+/g, ' ');
  };
  /** Takes a snapshot, and copies it with its manifest to where it outlives the lab. */
  const save = async (lab: Lab, kind: 'take' | 'escrow', input: readonly string[] = []): Promise<string> => {
    const { id } = JSON.parse(await succeeds(lab, ['snapshot', kind, lab.environment, '--json'], input));
    return await succeeds(lab, ['snapshot', 'pull', lab.environment, id, '--to', path.join(origin.dir, 'safe')]);
  };
  /** What the holders decrypt from the files in a directory of the project. */
  const decrypted = (lab: Lab, directory: string, kind: string) =>
    Promise.all(
      people.map(({ pair }, index) => {
        const dir = path.join(lab.dir, directory);
        const name = readdirSync(dir).find((one) => one.startsWith(`${kind}-${index + 1}-`)) ?? '';
        return decryptMessage(readFileSync(path.join(dir, name), 'base64'), pair);
      }),
    );
  const withAccess = async <T>(lab: Lab, use: (access: LabAccess) => Promise<T>) => {
    const access = new LabAccess(lab);
    return await use(access).finally(() => access.close());
  };
  const asRoot = async (access: LabAccess) => (await access.plain(await access.balancer())).withToken(rootToken);
  const expectRestored = async (lab: Lab, voters: number, type: string) => {
    expect(await lab.status()).toMatchObject({ healthy: true, voters, cluster_id: clusterId, seal: { type } });
    const kept = await withAccess(lab, async (access) => (await asRoot(access)).kv2(MOUNT).get('kept'));
    expect(kept?.data).toEqual(SECRET);
  };
  const peerSealOf = (lab: Lab) => withAccess(lab, ({ environment }) => readPeerSeal(environment.store));
  const destroy = async (lab: Lab) => {
    const { exitCode, text } = await lab.cdktf(['destroy', lab.environment, '--auto-approve']);
    expect(exitCode, text).toBe(0);
  };

  beforeAll(async () => {
    ({ people, binary } = await threePeople());
    origin = project('Seal.peers()', 1);
    await origin.deploy();
    clusterId = (await origin.status()).cluster_id;
    await succeeds(origin, ['keys', 'export', origin.environment, '--to', 'shares']);
    shares = {
      recovery: await decrypted(origin, 'shares', 'share'),
      seal: await decrypted(origin, 'shares', 'seal-share'),
    };
    for (const share of shares.recovery.slice(1)) {
      rootToken = await succeeds(origin, ['keys', 'root', origin.environment], [share]);
    }
    await withAccess(origin, async (access) => {
      const root = await asRoot(access);
      await access.prepareMount('', root);
      await root.kv2(MOUNT).put('kept', SECRET);
    });
    files.first = await save(origin, 'take');
    changeImage(origin);
    await origin.deploy();
    expect(await peerSealOf(origin)).toMatchObject({ generation: 2 });
    files.rotated = await save(origin, 'take');
    files.escrow = await save(origin, 'escrow', shares.recovery.slice(1));
    await destroy(origin);
  });
  afterEach(async () => {
    for (const lab of computers.splice(0)) await lab.remove();
  });
  afterAll(() => origin?.remove());

  test('bring back a peer seal on a new computer, after wrong shares, and it is a normal cluster', async () => {
    const { seal, recovery } = shares;
    const lab = await newComputer('Seal.peers()', 3, files.rotated);
    expect(await refusal(lab, adopt(lab), [...recovery, ...seal.slice(2)])).toMatch(
      /QRT-WRONG-SHARE.*do not reconstruct it/,
    );
    expect(await refusal(lab, adopt(lab), seal)).toContain('2 recovery shares are needed, and standard input had 0');
    const foreign = 'ab'.repeat(33);
    expect(await refusal(lab, adopt(lab), [...seal, foreign, ...recovery])).toContain('recovery shares do not open');
    await succeeds(
      lab,
      adopt(lab),
      [0, 2].flatMap((holder) => [recovery[holder] ?? '', seal[holder] ?? '']),
    );
    await expectRestored(lab, 3, 'peers');
    expect((await lab.deploy()).text).not.toMatch(/^(create|destroy|replace) quorate_machine/m);
    // The lost machines know the keys of generations 1 and 2, and may know later ones.
    const { fingerprint } = await peerSealOf(lab);
    expect(await generationsIn(await save(lab, 'take'), fingerprint)).toEqual({ storage: 1002, sums: 1002 });
    changeImage(lab);
    await lab.deploy();
    await succeeds(lab, ['restore', lab.environment, '--snapshot', 'latest']);
    await expectRestored(lab, 3, 'peers');
    expect(await refusal(lab, adopt(lab, files.first))).toContain('already has the data of another snapshot');
  });

  test('bring back an escrow snapshot on a new computer, and unseal every node', async () => {
    const lab = await newComputer('Seal.shamir()', 3, files.escrow);
    expect(await refusal(lab, adopt(lab, files.first))).toContain('Deploy the stack with Seal.peers()');
    expect(await refusal(lab, adopt(lab), shares.seal)).toMatch(/QRT-WRONG-SHARE.*unseal shares do not open/);
    await succeeds(lab, adopt(lab), shares.recovery);
    await lab.deploy();
    await expectRestored(lab, 3, 'shamir');
    files.shamir = await save(lab, 'take');
  });

  test('bring back a Shamir cluster on a new computer, here with the peer seal', async () => {
    const nodes = 3;
    const lab = await newComputer('Seal.peers()', nodes, files.shamir);
    await succeeds(lab, adopt(lab), shares.recovery);
    await expectRestored(lab, nodes, 'peers');
  });

  test('bring back a destroyed cluster from before a rotation, with nothing but its store', async () => {
    await origin.deploy(WAITING);
    expect(await refusal(origin, ['restore', origin.environment, '--snapshot', 'latest'])).toContain('quorate adopt');
    const args = adopt(origin, path.join(origin.store, 'snapshots', path.basename(files.first)));
    await succeeds(origin, [...args, '--export-shares', 'archived']);
    await succeeds(origin, args, await decrypted(origin, 'archived', 'share'));
    await expectRestored(origin, 1, 'peers');
    await succeeds(origin, ['keys', 'export', origin.environment, '--to', 'again']);
    expect(await decrypted(origin, 'again', 'share')).toEqual(shares.recovery);
    expect(await decrypted(origin, 'again', 'seal-share')).toEqual(shares.seal);
  });
});
