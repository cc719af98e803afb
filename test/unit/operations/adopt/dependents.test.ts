import { expect, test } from 'vitest';
import { confirmStops } from '../../../../src/cli/adopt/confirm-stops.js';
import { auditTrail } from '../../../../src/operations/adopt/audit-trail.js';
import { describeDependent, merged } from '../../../../src/operations/adopt/dependents/dependent.js';
import { configuredDependents, loopbackListenerOf } from '../../../../src/operations/adopt/dependents/listeners.js';
import { raftNameObstacles } from '../../../../src/operations/adopt/preflight/servers.js';
import { discovered } from '../../../support/platforms/hosts/discovery.js';

const listener = (address: string, more = 'tls_cert_file = "/a"') =>
  `listener "tcp" {\naddress = "${address}"\n${more}\n}\n`;
const PLAIN = 'tls_disable = "True"';

test.each([
  [listener('127.0.0.1:8200', PLAIN), { port: 8200, tls: false }, /^the listener on 127.0.0.1:8200 continues.$/],
  [listener('localhost:8100'), { port: 8100, tls: true }, /continues.$/],
  [listener('127.0.0.1:8200'), undefined, /continues.$/],
  [listener('192.168.0.1:8200'), undefined, /continues.$/],
  [listener('127.0.0.1:8100', 'tls_cert_file = "/b"'), undefined, /^STOPS \(listener:8100\).* closes/],
  [listener('[::1]:8200'), undefined, /^STOPS/],
  [listener('10.0.0.1:8300', PLAIN), undefined, /^STOPS \(listener:8300\)/],
  ['listener "unix" { address = "/run/vault.sock" }', undefined, /^STOPS \(listener:\/run\/vault.sock\)/],
  [
    listener('127.0.0.1:8100', `${PLAIN}\ntelemetry { unauthenticated_metrics_access = true }`),
    { port: 8100, tls: false },
    /^STOPS.* continues without telemetry.unauthenticated_metrics_access/,
  ],
  ['service_registration "consul" { token = "canary" }', undefined, /^STOPS \(service-registration\)(?!.*canary)/],
])('the plan says what becomes of %j', async (configuration, declared, expected) => {
  const { settings } = await discovered(1, `api_addr = "https://a:8200"\n${listener('10.0.0.1:8200')}${configuration}`);
  expect(loopbackListenerOf(settings)).toEqual(declared);
  expect(configuredDependents(settings, declared).map(describeDependent)).toEqual([expect.stringMatching(expected)]);
});

test('a listener on loopback stops if the stack does not declare it', async () => {
  const { settings } = await discovered(1, listener('10.0.0.1:8200') + listener('127.0.0.1:8100', PLAIN));
  expect(configuredDependents(settings, undefined)).toMatchObject([{ fix: expect.stringContaining('{ port: 8100 }') }]);
});

test('an audit socket stops if a node cannot connect to it', () => {
  const devices = { 'siem/': { type: 'socket', description: '', options: { socket_type: 'unix', address: '/tmp/a' } } };
  const settings = { engine: { name: 'vault', version: '1.21.4' }, auditFiles: [], configuration: undefined } as const;
  const lineWith = (closedSockets: string[]) =>
    auditTrail(devices, { ...settings, closedSockets })
      .dependents.map(describeDependent)
      .join();
  expect(lineWith([])).toBe('the audit device siem/ continues to write to /tmp/a.');
  expect(lineWith(['/tmp/a'])).toMatch(/^STOPS \(audit:siem\).*cannot connect/);
});

test('each item that stops is listed first, and needs its own confirmation', async () => {
  const item = (id: string, fix?: string) => ({ id, name: id, outcome: 'changes', ...(fix && { fix }) });
  const all = merged([
    ['one', [item('kept'), item('a b', 'Fix.')]],
    ['two', [item('kept'), item('a b', 'Fix.'), item('c', 'Fix.')]],
  ]);
  expect(all.map(({ name }) => name)).toEqual(['a b', 'c on two', 'kept']);
  const io = { interactive: false, note: () => undefined };
  await expect(confirmStops(io, all, ['a b'])).rejects.toMatchObject({
    code: 'QRT-CONFIRM',
    message: expect.stringMatching(/stop c on two$/),
    fix: expect.stringContaining("--allow-stop 'a b' c."),
  });
  expect(await confirmStops(io, all, ['c', 'a b'])).toEqual(['a b', 'c']);
});

test.each([
  ['127.0.1.1\naccepted\n', '10.0.0.1\naccepted\n', []],
  ['127.0.1.1\n', '10.0.0.1\naccepted\n', [/^s1: .* resolves to 127.0.1.1/]],
  ['10.0.0.1\naccepted\n', '127.0.1.1\naccepted\n', [/^s2: .* resolves to 127.0.1.1/]],
  ['10.0.0.1\naccepted\n', '', [/^s2: .* does not resolve/]],
])('a Raft address with a name has to lead to its member from every server (%#)', async (own, other, expected) => {
  const servers = await Promise.all(
    [own, other].map(async (answer, at) => ({
      ...{ host: { address: `s${at + 1}` }, ip: `10.0.0.${at + 1}`, found: await discovered(at + 1) },
      shell: { run: async () => answer },
    })),
  );
  const members = ['s1.example', '10.0.0.2'].map((host, at) => ({ id: `n${at + 1}`, address: `${host}:8201` }));
  const obstacles = await raftNameObstacles(servers as never, members as never);
  expect(obstacles.map(([what]) => what)).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
});
