import { expect, test } from 'vitest';
import { parseRelease } from '../../../../src/engine/index.js';
import { changelogNotes, knownNotes, spansOf } from '../../../../src/operations/rehearse/notes.js';

const CHANGELOG = `## 1.21.0
### October 1, 2025

CHANGES:

* auth/jwt: Audiences are
  checked. [[GH-1](https://example.com/1)]
* auth/ldap: Not in use.
* core: Bump Go version to 1.25.
* core (enterprise): Not in this edition.
* secret/pki: Known from a backport.
* ui: For nobody's servers.

BUG FIXES:

* auth/jwt: Asks nothing of operators.

## 1.20.9 Enterprise

CHANGES:

* core: Only for those who pay.

## 1.20.0
## June 1, 2025

DEPRECATIONS: 

* core: Everybody has to know this.

## 1.19.3 (May 1st, 2025)

CHANGES:

* secret/pki: Known from a backport.
`;
const features = new Map([
  ['auth/oidc', ['auth/people/']],
  ['secrets/pki', ['pki/']],
]);
const span = { name: 'vault', after: '1.19.3', upTo: '1.21.0' } as const;

test.each(['\n', '\r\n'])('of a changelog only what asks something of this cluster is kept (%j)', (end) => {
  expect(changelogNotes(CHANGELOG.replaceAll('\n', end), span, features)).toEqual({
    isComplete: true,
    notes: [
      { release: 'vault@1.20.0', text: 'core: Everybody has to know this.', concerns: [] },
      { release: 'vault@1.21.0', text: 'auth/jwt: Audiences are checked.', concerns: ['auth/people/'] },
    ],
  });
});

test('a changelog that ends before the target is known as incomplete', () => {
  expect(changelogNotes(CHANGELOG, { ...span, upTo: '2.0.0' }, features).isComplete).toBe(false);
});

test('known changes count within the span, for features in use and for everybody', () => {
  const notes = knownNotes({ name: 'vault', after: '1.18.0', upTo: '1.20.0' }, features);
  expect(notes.map(({ release, concerns }) => [release, concerns])).toEqual([
    ['vault@1.18.3', ['pki/']],
    ['vault@1.20.0', []],
  ]);
});

test('after a move to OpenBao all of its releases count', () => {
  expect(spansOf(['vault@1.21.4', 'openbao@2.7.2'].map(parseRelease))).toEqual([
    { name: 'openbao', after: '0.0.0', upTo: '2.7.2' },
  ]);
});
