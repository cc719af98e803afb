import { expect, test } from 'vitest';
import { auditTrail, rotationObstacles } from '../../../../src/operations/adopt/audit-trail.js';
import { describeDependent } from '../../../../src/operations/adopt/dependents/dependent.js';

const FILE = '/var/log/vault/audit.log';
const devices = { 'file/': { type: 'file', description: '', options: { file_path: FILE } } };
const stanza = (more = '') => `audit "file" "file" {\n options {\n file_path = "${FILE}"\n${more}\n}\n}`;

test('the plan says whether a file continues, or where its lines go', () => {
  const plan = (auditFiles: string[]) =>
    auditTrail(devices, { engine: { name: 'vault', version: '1.21.4' }, auditFiles, configuration: undefined });
  expect(plan([FILE]).dependents.map(describeDependent)).toEqual([
    `the audit device file/ continues to write to ${FILE}.`,
  ]);
  expect(plan([]).dependents.map(describeDependent).join()).toMatch(/STOPS .*home\/logs\/audit\.log.*auditFiles/);
});

test.each([
  [[FILE], stanza(), /^$/],
  [[], stanza(), /cannot write the audit file/],
  [[FILE], stanza('log_raw = "true"'), /differently/],
  [[FILE], undefined, /old installation could open no audit device/],
])('OpenBao is refused if a member could not become the leader (%#)', (auditFiles, configuration, expected) => {
  const { obstacles } = auditTrail(devices, {
    engine: { name: 'openbao', version: '2.7.2' },
    auditFiles,
    configuration,
  });
  expect(obstacles.map(({ problem }) => problem).join()).toMatch(expected);
});

test.each([
  ['/var/log/vault/*.log', 'systemctl kill -s HUP vault', 1],
  [FILE, 'systemctl kill -s HUP vault 2>/dev/null || true', 0],
  ['/var/log/other.log', 'systemctl kill -s HUP vault', 0],
  // The unit's stand-in accepts a reload.
  [FILE, 'systemctl reload vault', 0],
])('logrotate of %s with `%s` has %i obstacles', async (files, command, count) => {
  const host = { address: 'one', user: null, port: null, host_key: null, identity_file: null };
  const run = async () => `\f/etc/logrotate.d/vault\n${files} {\n postrotate\n  ${command}\n endscript\n}\n`;
  expect(await rotationObstacles({ host, run }, [FILE])).toHaveLength(count);
});
