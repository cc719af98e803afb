import { describe, expect, it } from 'vitest';
import { authMethodsOf } from '../../../src/constructs/auth-method.js';
import { autopilotOf } from '../../../src/constructs/autopilot.js';
import { Custody } from '../../../src/constructs/custody.js';
import { imageOptions } from '../../../src/constructs/image.js';
import { policiesOf } from '../../../src/constructs/policies.js';

describe('policies of a stack', () => {
  it('are used word for word', () => {
    expect(policiesOf({ app: 'path "kv/*" {}\n' })).toEqual({ app: 'path "kv/*" {}\n' });
  });

  it('are the same from a checkout with the line ends of Windows, as are keys and scripts', () => {
    expect(policiesOf({ app: 'path "kv/*" {\r\n}\r\n' })).toEqual(policiesOf({ app: 'path "kv/*" {\n}\n' }));
    expect(Custody.pgp({ recipients: ['a\r\nb\r\n'], threshold: 1 }).recipients).toEqual(['a\nb\n']);
    const script = (text: string) => imageOptions({ provision: [{ name: 'one', script: text }] }, 'machine').provision;
    expect(script('true\r\ntrue')).toEqual(script('true\ntrue'));
  });

  it.each(['root', 'default', 'quorate-operator', 'Capital', ''])("cannot be named '%s'", (name) => {
    expect(() => policiesOf({ [name]: 'path "x" {}' })).toThrow(`The policy '${name}'`);
  });

  it('may not be empty', () => {
    expect(() => policiesOf({ app: ' \n' })).toThrow("The policy 'app' is empty");
  });
});

describe('auth methods of a stack', () => {
  it("have lease times in seconds, or the engine's defaults", () => {
    expect(authMethodsOf({ 'team/approle': { type: 'approle', maxLeaseTtl: '4h' } })).toEqual({
      'team/approle': { type: 'approle', description: '', defaultLeaseTtl: 0, maxLeaseTtl: 14_400 },
    });
  });

  it.each(['token', 'quorate', 'quorate/x', '/jwt', 'jwt/'])("cannot be at '%s'", (path) => {
    expect(() => authMethodsOf({ [path]: { type: 'jwt' } })).toThrow(`The auth method '${path}'`);
  });

  it('are refused if a lease time or a type is invalid', () => {
    expect(() => authMethodsOf({ jwt: { type: 'jwt', maxLeaseTtl: 'soon' } })).toThrow("received 'soon'");
    expect(() => authMethodsOf({ jwt: { type: 'J W T' } })).toThrow('its name in the engine');
  });
});

describe('autopilot settings of a stack', () => {
  it('leave out what the stack does not set', () => {
    expect(autopilotOf({ lastContactThreshold: '20s' })).toEqual({
      lastContactThreshold: 20,
      maxTrailingLogs: null,
      serverStabilizationTime: null,
    });
  });

  it.each([{ lastContactThreshold: '2d' }, { maxTrailingLogs: 1 }, { serverStabilizationTime: 'x' }])(
    'are refused when out of range: %o',
    (settings) => {
      expect(() => autopilotOf(settings)).toThrow('out of range');
    },
  );
});
