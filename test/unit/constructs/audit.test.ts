import { describe, expect, test } from 'vitest';
import { Audit } from '../../../src/constructs/index.js';
import { asKeptBy, auditShipping, digestOf } from '../../../src/schema/index.js';
import { CONFIGURATION } from '../../support/agent/machine.js';

test('a node without room for more unshipped lines drops the oldest, unless the stack says to refuse requests', () => {
  const audit = Audit.toServer('tls://logs.example.net:6514', { caFile: '/etc/ssl/logs.pem' });
  expect(audit.full).toBe('drop-oldest');
  expect(audit.whenFull('refuse')).toMatchObject({ full: 'refuse', shipTo: audit.shipTo, caFile: audit.caFile });
  expect(() => audit.whenFull('block' as never)).toThrow("'drop-oldest' or 'refuse', received 'block'");
});

describe('an agent of an earlier release', () => {
  const configured = (when_full?: 'refuse') => ({
    ...CONFIGURATION,
    audit: { ship_to: 'file:///audit', ca_file: null, ...(when_full && { when_full }) },
  });
  const { when_full: _, ...shape } = auditShipping.shape;
  /** What an agent of the first release keeps of the settings: it drops those that it does not know. */
  const keptByFirst = (audit: object) =>
    Object.fromEntries(Object.entries(audit).filter(([name]) => Object.keys(shape).includes(name)));

  test('has the configuration that it was sent, although it drops unknown settings', () => {
    const sent = configured('refuse');
    const kept = { ...sent, audit: keptByFirst(sent.audit) };
    expect(digestOf(asKeptBy(undefined, sent))).toBe(digestOf(kept));
    expect(digestOf(asKeptBy(2, sent))).toBe(digestOf(sent));
    expect(digestOf(sent)).not.toBe(digestOf(kept));
  });

  test('gets the same configuration as before if the stack uses no new setting', () => {
    expect(digestOf(asKeptBy(undefined, configured()))).toBe(digestOf(configured()));
  });
});
