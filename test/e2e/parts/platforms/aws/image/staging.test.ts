import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { SshSession } from '../../../../../../src/channel/index.js';
import { StagedFiles } from '../../../../../../src/platforms/aws/image/staging.js';
import { HAS_SSHD, Sshd } from '../../../../../support/channel/sshd.js';
import { sha256 } from '../../../../../support/image/assets.js';
import { temporaryDir } from '../../../../../support/state/temporary-dir.js';

const SECRET = 'X-Amz-Signature=5ec2e7';
const LARGE = randomBytes(750_000).toString('hex');

/** A builder, and a bucket that gives out this content with this status, whatever was uploaded. */
async function builderAnd({ status = 200, served = LARGE } = {}) {
  const sshd = await Sshd.start();
  const dir = await temporaryDir();
  const asked: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    asked.push(url);
    response.writeHead(status).end(served);
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  const session = await SshSession.connect(sshd.target);
  onTestFinished(() => {
    session.close();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  const bucket = {
    location: 's3://acme-quorate/prod/bakes/',
    upload: vi.fn(async () => undefined),
    urlOf: async (sum: string) => `http://127.0.0.1:${port}/${sum}?${SECRET}`,
    clear: vi.fn(async () => undefined),
  };
  const from = join(dir, 'engine');
  writeFileSync(from, LARGE);
  const file = { path: join(dir, 'arrived/engine'), mode: 0o755, sha256: sha256(LARGE), content: { from } };
  const reported: string[] = [];
  const staged = new StagedFiles(bucket, (line) => void reported.push(line));
  const upload = (files = [{ from, sha256: file.sha256 }]) => staged.upload(files, new AbortController().signal);
  return { asked, bucket, file, dir, session, staged, told: reported, upload };
}

describe.runIf(HAS_SSHD)('a large file for a builder', () => {
  it('is downloaded by the builder from the bucket', async () => {
    const { asked, file, session, staged, told, upload } = await builderAnd();
    const run = vi.spyOn(session, 'run');
    await upload();
    await staged.put(session, file);
    expect(readFileSync(file.path, 'utf8')).toBe(LARGE);
    expect(asked).toEqual([`/${file.sha256}?${SECRET}`]);
    expect(told).toEqual([]);
    // Every program on the builder can read arguments.
    for (const [command] of run.mock.calls) expect(command).not.toContain(SECRET);
  });

  it('goes over SSH, and so do all further ones, when the builder does not get it from the bucket', async () => {
    const { asked, file, session, staged, told, upload } = await builderAnd({ status: 403 });
    await upload();
    const paths = [file.path, `${file.path}-2`];
    for (const path of paths) await staged.put(session, { ...file, path });
    for (const path of paths) expect(readFileSync(path, 'utf8')).toBe(LARGE);
    expect(asked).toHaveLength(1);
    expect(told).toEqual([expect.stringMatching(/^large files go over SSH.*HTTP Error 403/s)]);
    expect(told.join()).not.toContain(SECRET);
  });

  it('goes over SSH when it cannot be uploaded', async () => {
    const { asked, bucket, file, session, staged, told, upload } = await builderAnd();
    bucket.upload.mockRejectedValueOnce(new Error('AccessDenied'));
    await upload();
    await staged.put(session, file);
    expect(readFileSync(file.path, 'utf8')).toBe(LARGE);
    expect(asked).toEqual([]);
    expect(told).toEqual([expect.stringContaining('AccessDenied')]);
  });

  it('is not taken from the bucket when it is not the one that was uploaded', async () => {
    const { file, session, staged, told, upload } = await builderAnd({ served: 'another engine' });
    await upload();
    await staged.put(session, file);
    expect(readFileSync(file.path, 'utf8')).toBe(LARGE);
    expect(told).toHaveLength(1);
  });

  it('is one of a megabyte and more; others go over SSH', async () => {
    const { bucket, file, dir, session, staged, upload } = await builderAnd();
    const from = join(dir, 'small');
    writeFileSync(from, 'small');
    const small = { from, sha256: sha256('small') };
    await upload([small]);
    await staged.put(session, { ...file, sha256: small.sha256, content: { from } });
    expect(bucket.upload).not.toHaveBeenCalled();
    expect(readFileSync(file.path, 'utf8')).toBe('small');
  });
});
