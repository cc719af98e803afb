import { expect, test } from 'vitest';
import { Audit } from '../../../src/constructs/index.js';

test('a node without room for more unshipped lines drops the oldest, unless the stack says to refuse requests', () => {
  const audit = Audit.toServer('tls://logs.example.net:6514', { caFile: '/etc/ssl/logs.pem' });
  expect(audit.full).toBe('drop-oldest');
  expect(audit.whenFull('refuse')).toMatchObject({ full: 'refuse', shipTo: audit.shipTo, caFile: audit.caFile });
  expect(() => audit.whenFull('block' as never)).toThrow("'drop-oldest' or 'refuse', received 'block'");
});
