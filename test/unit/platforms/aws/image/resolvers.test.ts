import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { WRITE_RESOLVERS } from '../../../../../src/platforms/aws/image/amazon-machine.js';

test.each([
  ['none', '', 'nameserver 169.254.169.253\n'],
  [
    'one, and a domain',
    'DNS=10.9.0.2\nDOMAINS=corp.example\n',
    'nameserver 10.9.0.2\nnameserver 169.254.169.253\nsearch corp.example\n',
  ],
  [
    'four',
    'DNS=10.9.0.2 10.9.0.3 10.9.0.4 10.9.0.5\n',
    'nameserver 10.9.0.2\nnameserver 10.9.0.3\nnameserver 169.254.169.253\n',
  ],
])("Amazon's resolver is the last of three at most when DHCP names %s", (_, named, expected) => {
  const dir = mkdtempSync(join(tmpdir(), 'resolvers-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const [state, written] = [join(dir, 'state'), join(dir, 'resolv.conf')];
  writeFileSync(state, `OPER_STATE=routable\n${named}`);
  writeFileSync(written, 'nameserver 10.0.0.99\n');
  execFileSync('sh', ['-c', WRITE_RESOLVERS, 'resolvers', state, written]);
  expect(readFileSync(written, 'utf8')).toBe(`${expected}options timeout:1\n`);
});
