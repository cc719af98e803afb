import { rootCertificates } from 'node:tls';
import { expect, test } from 'vitest';
import { networkOf } from '../../../src/constructs/company-network.js';

const url = 'http://proxy.example.net:3128';

test('a proxy has no exceptions by default', () => {
  expect(networkOf({ proxy: { url } })).toEqual({ proxy: { url, except: [] } });
});

test.each([
  [{ url: 'http://me:secret@proxy.example.net:3128' }, 'without a login'],
  [{ url: 'proxy.example.net:3128' }, 'expected http://host:port'],
  [{ url, except: ['a, b'] }, 'except.0: expected a name'],
  [{ url, except: ['x\nLD_PRELOAD=/tmp/x'] }, 'except.0: expected a name'],
])('is refused in another form: %j', (props, message) => {
  expect(() => networkOf({ proxy: props })).toThrow(message);
});

const [CA = '', OTHER = ''] = rootCertificates;

test('of a file with CAs only the certificates are kept, whatever its comments and line ends', () => {
  const plain = networkOf({ caCertificates: `${CA}\n${OTHER}` }).caCertificates;
  expect(plain?.match(/BEGIN/g)).toHaveLength(2);
  const commented = `# Root\n${CA}\n# Other\n${OTHER}\n`.replaceAll('\n', '\r\n');
  expect(networkOf({ caCertificates: commented }).caCertificates).toBe(plain);
});

test.each([
  ['a path', 'ca.pem', 'not a path'],
  [
    'a private key',
    `${CA}\n-----BEGIN EC PRIVATE KEY-----\nc2VjcmV0\n-----END EC PRIVATE KEY-----`,
    /give only certificates$/,
  ],
  ['a certificate that is cut off', `${CA}\n${OTHER.slice(0, 300)}`, 'complete certificates'],
  ['a damaged certificate', CA.replace(/\n.{20}/, '\n'), 'complete certificates'],
  ['a whole trust store', rootCertificates.join('\n'), 'only the private root CAs'],
])('caCertificates refuses %s', (_, caCertificates, message) => {
  expect(() => networkOf({ caCertificates })).toThrow(message);
});
