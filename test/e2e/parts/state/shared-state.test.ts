import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CreateBucketCommand, ListObjectsV2Command, S3Client } from '@aws-sdk/client-s3';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { locationsOf, openEnvironment } from '../../../../src/environment/index.js';
import { withAws } from '../../../support/aws/aws-server.js';
import { type Handler, Trouble } from '../../../support/aws/trouble.js';
import { HAS_ROOT_SSHD, Workstation } from '../../../support/channel/workstation.js';
import { cloneOf, deployed } from '../../../support/state/shared-project.js';
import { serverDirectory, storeServer } from '../../../support/state/store-server.js';

describe.runIf(HAS_ROOT_SSHD)('store and state on a server', () => {
  async function server() {
    const station = await Workstation.create();
    return { station, sshd: await storeServer(station, 'ops'), directory: await serverDirectory() };
  }

  test('on a terminal, ssh asks whether to trust an unknown host key', async () => {
    const [{ station, directory }, { move }] = [await server(), await deployed()];
    await station.write('.ssh/known_hosts', '');
    const askpass = join(await serverDirectory(), 'askpass');
    const answering = (answer: string) => {
      writeFileSync(askpass, `#!/bin/sh\necho ${answer}\n`, { mode: 0o755 });
      return move('--ssh', `ops:${directory}`);
    };
    vi.stubEnv('SSH_ASKPASS', askpass).stubEnv('SSH_ASKPASS_REQUIRE', 'force');
    const refused = { exitCode: 1, stderr: expect.stringContaining('--host-key') };
    expect(await answering('yes')).toMatchObject(refused);
    for (const stream of [process.stdin, process.stderr]) {
      const { isTTY } = stream;
      onTestFinished(() => void Object.assign(stream, { isTTY }));
      stream.isTTY = true;
    }
    expect(await answering('no')).toMatchObject(refused);
    expect(await answering('yes')).toMatchObject({ exitCode: 0 });
  });

  test('two clones share the state and its lock; what a lost connection kept from being saved is sent later', async () => {
    const [{ station, directory, sshd }, { dir, move }] = [await server(), await deployed()];
    expect(await move('--ssh', `ops:${directory}`)).toMatchObject({
      exitCode: 0,
      stderr: expect.stringMatching(/Only your account/),
    });
    expect(readdirSync(join(dir, '.quorate/prod'))).toContain('terraform.tfstate.moved');
    const [first, second] = [await cloneOf(dir), await cloneOf(dir)];

    expect(await first.terraform('plan', '-out=plan')).toMatchObject({
      exitCode: 0,
      all: expect.stringMatching(/1 to add/),
    });
    const apply = first.terraform('apply', 'plan');
    await first.waits();
    const locked = await second.terraform('plan');
    expect(locked.all).toMatch(/QRT-LOCKED: .* is locked by .*operation terraform-apply/);
    expect(locked.exitCode).toBe(1);

    await sshd.stop();
    first.go();
    expect((await apply).all).toContain('QRT-STATE-UNSENT');
    await station.write('.ssh/config');
    const { target } = await storeServer(station, 'ops');
    // known_hosts has the new key, but the move has pinned the old one.
    expect((await first.terraform('plan')).all).toMatch(/host key/);
    const bodyOf = (key: string) => key.trim().split(' ')[1] ?? '';
    for (const file of [first, second].map((clone) => join(clone.dir, 'cdktf.json')))
      writeFileSync(file, readFileSync(file, 'utf8').replaceAll(bodyOf(sshd.target.hostKey), bodyOf(target.hostKey)));
    expect((await first.terraform('plan', '-detailed-exitcode')).all).toMatch(/sent the Terraform state.*No changes/s);
    expect((await second.terraform('state', 'list')).stdout).toBe('terraform_data.first\nterraform_data.second');
    expect(readFileSync(join(first.dir, '.terraform/terraform.tfstate'), 'utf8')).toContain('"password": null');
  }, 300_000);

  test('Terraform is stopped when a colleague has had the lock, and what it had done is saved', async () => {
    const [{ directory }, { dir, move }] = [await server(), await deployed()];
    await move('--ssh', `ops:${directory}`);
    const clone = await cloneOf(dir);
    const apply = clone.terraform('apply', '-auto-approve');
    onTestFinished(clone.go);
    await clone.waits();
    // What a laptop finds after it has slept: its lease was taken over, and released again.
    const locks = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) => /\block$/.test(name));
    const held = locks
      .map((name) => join(directory, name))
      .filter((file) => readFileSync(file).includes('terraform-apply'));
    expect(held).toHaveLength(1);
    for (const file of held)
      writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), holder: null }));
    expect(await apply).toMatchObject({
      exitCode: 1,
      all: expect.stringContaining('QRT-LOCK-LOST: Terraform was stopped'),
    });
    expect((await clone.terraform('state', 'list')).stdout).toContain('terraform_data.second');
  }, 300_000);

  test("is refused on the cluster's host and where its snapshots go, under any name", async () => {
    const { station, directory } = await server();
    const config = readFileSync(join(station.home, '.ssh/config'), 'utf8');
    await station.write('.ssh/config', config, 'Host vault-1', 'HostName ops');
    const copyTo = (storage: object) => ({ resource: { quorate_cluster: { cluster: { snapshots: { storage } } } } });
    for (const [configuration, reason] of [
      [{ locals: { quorate_hosts: [{ address: 'vault-1' }] } }, 'ops is its host vault-1'],
      [copyTo({ sftp: { host: 'OPS', host_key: 'ssh-ed25519 another' } }), 'ops receives the copies'],
      [copyTo({ bucket: 'copies', endpoint: 'https://ops:9000' }), 'ops receives the copies'],
    ] as const) {
      const { dir, move } = await deployed(configuration);
      expect((await move('--ssh', `ops:${directory}`)).stderr).toMatch(new RegExp(`QRT-STORE-EXPOSED.*${reason}`));
      expect([locationsOf(dir).stores, readdirSync(directory)]).toEqual([{}, []]);
    }
  });

  test('moves nothing to a missing directory or onto another state, and moves on to another server', async () => {
    const [{ directory }, { dir, move }] = [await server(), await deployed()];
    expect((await move('--ssh', `ops:${directory}/typo`)).stderr).toContain('install -d -m 2770');
    mkdirSync(join(directory, 'state'));
    writeFileSync(join(directory, 'state/terraform.tfstate'), '{"lineage":"theirs","serial":1}');
    expect((await move('--ssh', `ops:${directory}`)).stderr).toContain('QRT-STORE-TAKEN');
    expect(locationsOf(dir)).toMatchObject({ stores: expect.not.objectContaining({ prod: expect.anything() }) });

    const [second, third] = [await serverDirectory(), await serverDirectory()];
    const authorities = await openEnvironment(dir, 'prod').signer.authorities();
    for (const next of [second, third]) expect(await move('--ssh', `ops:${next}`)).toMatchObject({ exitCode: 0 });
    expect((await move('--ssh', `ops:${third}`)).stdout).toMatch(/store of prod is already.*\n.*state is already/);
    expect(await openEnvironment(dir, 'prod').signer.authorities()).toEqual(authorities);
    expect(readFileSync(join(third, 'state/terraform.tfstate'), 'utf8')).toContain('"ours"');
    expect(readdirSync(join(second, 'state'))).toEqual(expect.not.arrayContaining(['terraform.tfstate']));
    expect(readFileSync(join(second, 'store/working/authorities'), 'utf8')).not.toContain('PRIVATE KEY');
  });
});

describe('store and state in S3-compatible storage', () => {
  const aws = withAws();
  const region = 'us-east-1';
  let count = 0;

  async function storage(handler?: Handler) {
    const client = new S3Client({ region, endpoint: aws.url, forcePathStyle: true });
    const proxy = new Trouble(aws.url, handler);
    onTestFinished(() => proxy.close().finally(() => client.destroy()));
    count += 1;
    const [keys, state] = [`keys-${count}`, `state-${count}`];
    for (const Bucket of [keys, state]) await client.send(new CreateBucketCommand({ Bucket }));
    const list = async (Bucket: string) =>
      (await client.send(new ListObjectsV2Command({ Bucket }))).Contents?.map(({ Key }) => Key) ?? [];
    return { keys, state, list, at: ['--endpoint', await proxy.listen(), '--region', region, '--bucket', keys] };
  }

  test('are in two buckets, also where the storage cannot encrypt', async () => {
    const unsupported = { status: 501, headers: {}, body: '<Error><Code>NotImplemented</Code></Error>' };
    const { keys, state, list, at } = await storage(async (question, pass) =>
      question.headers['x-amz-server-side-encryption'] ? unsupported : await pass(question),
    );
    const { dir, move } = await deployed();
    expect((await move(...at, '--state-bucket', keys)).stderr).toContain('QRT-KEYS-BESIDE-STATE');
    expect((await move(...at, '--state-bucket', state)).stderr).toContain('--no-server-side-encryption');
    expect(await move(...at, '--state-bucket', state, '--no-server-side-encryption')).toMatchObject({ exitCode: 0 });
    expect(await list(state)).toEqual(['quorate-state/prod/lock', 'quorate-state/prod/terraform.tfstate']);
    const clone = await cloneOf(dir);
    clone.go();
    expect(await clone.terraform('apply', '-auto-approve')).toMatchObject({
      exitCode: 0,
      all: expect.stringMatching(/1 added/),
    });
    expect(await list(state)).toContain('quorate-state/prod/terraform.tfstate.backup');
  }, 300_000);

  test('a store that moves alone says that the state stays, which can follow later', async () => {
    const [{ state, at }, { dir, move }] = [await storage(), await deployed()];
    expect((await move(...at)).stderr).toContain('exists only on this workstation');
    expect((await move('--state-bucket', state)).stdout).toMatch(/already in.*\nits Terraform state is in/);
    expect(locationsOf(dir).states['prod']).toMatchObject({ bucket: state, endpoint: at[1] });
  });

  test.each(['if-none-match', 'if-match'])('storage that ignores %s is refused', async (ignored) => {
    const { keys, list, at } = await storage(({ headers: { [ignored]: _, ...headers }, ...question }, pass) =>
      pass({ ...question, headers }),
    );
    const { stderr } = await (await deployed()).move(...at);
    expect(stderr).toMatch(new RegExp(`QRT-STORE-CONDITIONS.*ignores ${ignored}`, 'i'));
    expect(await list(keys)).toEqual([]);
  });

  test('the bucket of the snapshot copies is refused', async () => {
    const { keys, at } = await storage();
    const snapshots = { storage: { bucket: keys, endpoint: at[1] } };
    const { move } = await deployed({ resource: { quorate_cluster: { cluster: { snapshots } } } });
    expect((await move(...at)).stderr).toContain('QRT-STORE-EXPOSED');
  });
});
