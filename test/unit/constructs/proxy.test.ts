import { expect, test } from 'vitest';
import { proxyOf } from '../../../src/constructs/proxy.js';

const url = 'http://proxy.example.net:3128';

test('a proxy has no exceptions by default', () => {
  expect(proxyOf({ url })).toEqual({ url, except: [] });
});

test.each([
  [{ url: 'http://me:secret@proxy.example.net:3128' }, 'without a login'],
  [{ url: 'proxy.example.net:3128' }, 'expected http://host:port'],
  [{ url, except: ['a, b'] }, 'except.0: expected a name'],
  [{ url, except: ['x\nLD_PRELOAD=/tmp/x'] }, 'except.0: expected a name'],
])('is refused in another form: %j', (props, message) => {
  expect(() => proxyOf(props)).toThrow(message);
});
