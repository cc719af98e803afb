import { describe, expect, it } from 'vitest';
import { renderLockFile } from '../../../../src/constructs/provider/lock-file.js';

const own = { source: 'registry.terraform.io/quorate/quorate', version: '0.1.0-h0123456789', h1: 'h1:own=' };
const aws = 'registry.terraform.io/hashicorp/aws';

const locked = (version: string) =>
  `provider "${aws}" {\n  version     = "${version}"\n  constraints = "~> 5.0"\n  hashes = [\n    "h1:aws=",\n    "zh:0a",\n  ]\n}\n`;

/** What Terraform sees: everything outside comments. */
const real = (text: string) => text.replace(/\/\*[\s\S]*?\*\//g, '');

/** What cdktf sees: the last block of each provider, in comments or not, with its constraints. */
function seenByCdktf(text: string): Record<string, string | undefined> {
  const blocks = [...text.matchAll(/provider "(.*)"([^}]*)\}/g)];
  return Object.fromEntries(
    blocks.map(([, source, body]) => [source, /constraints\s+=\s+"(.*)"/.exec(body ?? '')?.[1]]),
  );
}

describe('the lock file', () => {
  it("contains Quorate's own provider with version, constraint and hash", () => {
    const text = renderLockFile(own, [{ source: own.source, constraint: own.version }], []);
    expect(text).toContain(`version     = "${own.version}"`);
    expect(text).toContain('"h1:own="');
    expect(seenByCdktf(text)).toEqual({ [own.source]: own.version });
    expect(text).not.toContain('/*');
  });

  it('has a block that only cdktf sees for a provider that was never installed', () => {
    const text = renderLockFile(own, [{ source: aws, constraint: '~> 5.0' }], []);
    expect(seenByCdktf(text)[aws]).toBe('>= 0');
    expect(real(text)).not.toContain(aws);
  });

  it('keeps the real block of a provider while it matches, and drops it when it does not', () => {
    const before = renderLockFile(own, [{ source: aws, constraint: '~> 5.0' }], [locked('5.31.0')]);
    expect(real(before)).toContain('"zh:0a"');
    const after = renderLockFile(own, [{ source: aws, constraint: '~> 6.0' }], [before]);
    expect(real(after)).not.toContain(aws);
    expect(seenByCdktf(after)[aws]).toBe('>= 0');
  });

  it('prefers the hashes in the committed file to those of the last init', () => {
    const text = renderLockFile(own, [{ source: aws, constraint: '~> 5.0' }], [locked('5.31.0'), locked('5.40.0')]);
    expect(real(text)).toContain('version     = "5.31.0"');
    expect(text).not.toContain('5.40.0');
  });

  it('keeps the hashes that OpenTofu recorded, under its own registry', () => {
    const opentofu = (version: string) => locked(version).replace('registry.terraform.io', 'registry.opentofu.org');
    const required = [{ source: aws, constraint: '~> 5.0' }];
    const alone = renderLockFile(own, required, [opentofu('5.31.0')]);
    expect(real(alone)).toContain(opentofu('5.31.0'));
    expect(renderLockFile(own, required, [alone])).toBe(alone);
    const both = renderLockFile(own, required, [locked('5.31.0'), opentofu('5.31.0')]);
    expect(real(both)).toContain(locked('5.31.0'));
    expect(real(both)).toContain(opentofu('5.31.0'));
    expect(renderLockFile(own, required, [locked('5.31.0'), opentofu('5.40.0')])).not.toContain('5.40.0');
  });

  it('keeps providers that no construct requires, because a module may, and prefers the committed file', () => {
    const text = renderLockFile(own, [], [locked('5.31.0'), locked('5.40.0')]);
    expect(real(text)).toContain(locked('5.31.0'));
    expect(text).not.toContain('5.40.0');
    expect(renderLockFile(own, [], [text])).toBe(text);
  });

  it("drops older versions of Quorate's own provider", () => {
    const earlier = renderLockFile({ ...own, version: '0.1.0-holder00000' }, [], []);
    expect(renderLockFile(own, [], [earlier])).not.toContain('holder');
  });

  it('does not change when it is rendered from itself', () => {
    const required = [{ source: aws, constraint: '~> 5.0' }];
    const once = renderLockFile(own, required, [locked('5.31.0')]);
    expect(renderLockFile(own, required, [once])).toBe(once);
  });
});
