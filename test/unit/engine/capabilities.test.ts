import { expect, test } from 'vitest';
import { type EngineCapabilities, engineCapabilities } from '../../../src/engine/index.js';

const vault = (version: string) => engineCapabilities({ name: 'vault', version });
const openbao = (version: string) => engineCapabilities({ name: 'openbao', version });

test('Vault Community has no non-voters in any version', () => {
  for (const version of ['1.19.0', '1.21.1', '2.0.3']) expect(vault(version).nonVoters).toBe(false);
});

test.for<readonly [keyof EngineCapabilities, (version: string) => EngineCapabilities, string, string]>([
  ['modernPgpKeys', vault, '1.20.4', '1.21.0'],
  ['ceremoniesByReload', vault, '1.21.4', '2.0.0'],
  ['strictPolicies', vault, '1.20.4', '1.21.0'],
  ['strictAuditModes', vault, '1.20.0', '1.20.1'],
  ['nonVoters', openbao, '2.1.1', '2.2.0'],
  ['standbysAnswerThemselves', openbao, '2.4.4', '2.5.0'],
  ['ceremoniesByListener', openbao, '2.4.4', '2.5.0'],
])('%s exists from a certain version on', ([capability, of, before, since]) => {
  expect(of(before)[capability]).toBe(false);
  expect(of(since)[capability]).toBe(true);
});

test.for<readonly [keyof EngineCapabilities, (version: string) => EngineCapabilities, string, string]>([
  ['auditByApi', openbao, '2.3.1', '2.3.2'],
  ['sharesNamed', openbao, '2.5.5', '2.6.0'],
  ['ceremoniesThroughStandbys', openbao, '2.6.5', '2.6.6'],
  ['ceremoniesThroughStandbys', openbao, '2.7.2', '2.7.3'],
])('%s ends with a certain version', ([capability, of, last, gone]) => {
  expect(of(last)[capability]).toBe(true);
  expect(of(gone)[capability]).toBe(false);
});

test('an edition or a pre-release counts as the release itself', () => {
  expect(vault('1.21.0+ent').modernPgpKeys).toBe(true);
  expect(openbao('2.5.0-beta1').standbysAnswerThemselves).toBe(true);
});

test('a release that is newer than all known ones has the capabilities of the newest', () => {
  expect(vault('90.0.0')).toEqual(vault('2.2.2'));
  expect(openbao('90.0.0')).toEqual(openbao('2.7.3'));
});
