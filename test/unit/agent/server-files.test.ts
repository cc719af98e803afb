import {
  appendFileSync,
  chmodSync,
  existsSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { AuditFileWriter, droppedFrom } from '../../../src/agent/audit/server-files.js';
import { verifiedPair } from '../../../src/agent/certificate/server-pair.js';
import { certificatesIn } from '../../../src/protocol/index.js';
import { Authority } from '../../support/engine/authority.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

describe("a server's certificate files", async () => {
  const ca = await Authority.create('Intermediate');
  const [old, { cert, key }] = [await ca.issue('old'), await ca.issue('new')];
  const intermediate = (await (await Authority.create('Root')).issue('Intermediate')).cert;
  const chain = cert + intermediate;
  const verify = (certificate: string, text = key, now = Date.now()) =>
    verifiedPair({ certificate, key: text }, old.cert + intermediate, now);

  test('are served with CRLF and a BOM, and from one file', () => {
    const saved = (text: string) => `\uFEFF${text.replaceAll('\n', '\r\n')}`;
    expect(certificatesIn(verify(chain))).toHaveLength(2);
    expect([verify(saved(chain), saved(key)), verify(chain + key, chain + key)]).toEqual([
      verify(chain),
      verify(chain),
    ]);
  });

  test('are not served when they are cut off, mismatched or expired', () => {
    for (let end = cert.length % 7; end < chain.trim().length; end += 7)
      expect(() => verify(chain.slice(0, end))).toThrow();
    expect(() => verify(cert)).toThrow('not followed by its issuer');
    expect(() => verify(chain, key.slice(0, 100))).toThrow('no complete PEM key');
    expect(() => verify(chain, old.key)).toThrow('does not match');
    expect(() => verify(chain, key, Date.now() + 1e9)).toThrow('valid only');
  });
});

describe.runIf(process.platform === 'linux')("a server's audit file", () => {
  async function files(backlog?: number) {
    const dir = await temporaryDir();
    const [spool, file] = [join(dir, 'spool'), join(dir, 'audit.log')];
    writeFileSync(file, 'old\n');
    const writer = new AuditFileWriter(spool, file, backlog);
    const write = (text: string, now = 0, by = writer) => {
      appendFileSync(spool, text);
      by.flush(now);
      return existsSync(file) ? readFileSync(file, 'utf8') : null;
    };
    return { spool, file, write };
  }

  test('gets whole lines, once, also after a restart, and the spool gives their space back', async () => {
    const { spool, file, write } = await files();
    const long = `${'x'.repeat(3e6)}\n`;
    expect(write('a\nb')).toBe('old\na\n');
    expect(write(long, 0, new AuditFileWriter(spool, file)) === `old\na\nb${long}`).toBe(true);
    expect(statSync(spool).blocks).toBeLessThan(1000);
  });

  test('is left for logrotate to create, and otherwise created with its old mode', async () => {
    const { file, write } = await files();
    chmodSync(file, 0o640);
    write('a\n');
    renameSync(file, `${file}.1`);
    expect([write('b\n'), write('c\n', 2_000)]).toEqual([null, 'b\nc\n']);
    expect(statSync(file).mode & 0o777).toBe(0o640);
  });

  test('is not written through a link, and gets the newest lines afterwards', async () => {
    const { file, write } = await files(4);
    renameSync(file, `${file}.1`);
    symlinkSync(`${file}.1`, file);
    for (const lines of ['too much\n', 'a\n']) expect(() => write(lines)).toThrow('a link');
    rmSync(file);
    renameSync(`${file}.1`, file);
    expect(write('b\n')).toBe('old\na\nb\n');
  });

  test('has a record of the lines that were dropped, which a restart continues', async () => {
    const { spool, file, write } = await files(4);
    rmSync(file);
    symlinkSync(spool, file);
    expect(() => write('a\n')).toThrow('a link');
    expect(droppedFrom(spool)).toBeUndefined();
    expect(() => write('too much\n')).toThrow('a link');
    expect(() => write('too much\n', 0, new AuditFileWriter(spool, file, 4))).toThrow('a link');
    expect(droppedFrom(spool)?.lines).toBe(3);
  });
});
