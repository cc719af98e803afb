import semver from 'semver';
import { releaseName } from '../../engine/index.js';
import type { EngineName, EngineRelease } from '../../schema/index.js';

/** Something that a release on the way changes, in a feature that the cluster uses. */
export interface Note {
  /** For example `vault@1.20.0`. */
  readonly release: string;
  readonly text: string;
  /** Paths in the cluster that it concerns; empty if it concerns every cluster. */
  readonly concerns: readonly string[];
}

/** The paths that use each feature. */
export type Features = ReadonlyMap<string, readonly string[]>;

/** Releases of one engine after `after`, up to and including `upTo`. */
export interface Span {
  readonly name: EngineName;
  readonly after: string;
  readonly upTo: string;
}

/** The releases whose notes count on a route. After a move to OpenBao these are all of its releases. */
export function spansOf(route: readonly EngineRelease[]): Span[] {
  return (['vault', 'openbao'] as const).flatMap((name) => {
    const own = route.filter((release) => release.name === name).map(({ version }) => version);
    const [after, upTo] = [route[0]?.name === name ? own[0] : '0.0.0', own.at(-1)];
    return after === undefined || upTo === undefined || after === upTo ? [] : [{ name, after, upTo }];
  });
}

const isWithin = (version: string, { after, upTo }: Span) => semver.gt(version, after) && semver.lte(version, upTo);

/** Changes that a copy cannot show, because they concern clients and servers. Sources: the vendors' changelogs and upgrade guides. */
const KNOWN: Readonly<Record<EngineName, readonly (readonly [version: string, features: string, text: string])[]>> = {
  vault: [
    ['1.9.0', 'auth/kubernetes', 'The issuer of service account tokens is no longer validated by default.'],
    ['1.11.0', 'secrets/pki', 'A mount can have several issuers, and deleting its `root` path deletes all of them.'],
    ['1.11.0', 'database/postgresql database/redshift', 'The driver is now pgx. Try each connection URL.'],
    [
      '1.13.0',
      'auth/userpass auth/approle auth/ldap',
      'Repeated failed logins lock a user out. Look for clients that retry with old credentials.',
    ],
    ['1.18.0', 'secrets/ssh', 'Certificates without principals need `allow_empty_principals` in their role.'],
    [
      '1.18.3',
      'secrets/pki',
      'Name constraints and key usages of the issuer are enforced. Roles that exceed them stop issuing.',
    ],
    ['1.19.0', 'auth/ldap', 'A login fails if the search for the user finds more than one entry.'],
    ['1.20.0', '', 'Servers with Raft storage do not start unless their configuration sets `disable_mlock`.'],
    ['1.20.0', 'auth/azure', 'Roles need a bound group or service principal.'],
    ['1.20.1', 'audit/executable', 'File audit devices must not have an executable mode.'],
    ['1.21.0', 'policy/parameters', 'Lists in `allowed_parameters` and `denied_parameters` are compared item by item.'],
    [
      '2.0.0',
      '',
      '`operator generate-root` and `operator rekey` need a token, unless `enable_unauthenticated_access` names them.',
    ],
    ['2.0.0', '', 'Requests whose path has `//` or `/../` are refused. Search the audit log for such clients.'],
  ],
  openbao: [
    [
      '2.3.2',
      'audit/file audit/socket audit/syslog',
      'Audit devices cannot be enabled through the API. Declare new ones in the configuration.',
    ],
    [
      '2.5.0',
      '',
      'Standbys answer reads themselves, with data that may be old, unless `disable_standby_reads` is set.',
    ],
    [
      '2.5.0',
      '',
      '`operator generate-root` and `operator rekey` need a token, unless the listener allows them without one.',
    ],
    [
      '2.7.0',
      'auth/ldap auth/radius auth/kerberos secrets/ldap',
      'This plugin is no longer in the binary. It is released by openbao/openbao-plugins.',
    ],
    [
      '2.7.0',
      'seal/awskms seal/azurekeyvault seal/gcpckms',
      'This seal is no longer in the binary. Declare its plugin in a `plugin "kms"` stanza.',
    ],
  ],
};

/** What is known here without a changelog. */
export function knownNotes(span: Span, features: Features): Note[] {
  return KNOWN[span.name].flatMap(([version, names, text]) => {
    const concerns = names.split(' ').flatMap((name) => features.get(name) ?? []);
    const applies = isWithin(version, span) && (names === '' || concerns.length > 0);
    return applies ? [{ release: releaseName({ name: span.name, version }), text, concerns }] : [];
  });
}

/** Sections that ask something of operators. */
const SECTIONS = /CHANGES|DEPRECATIONS|REMOVALS|KNOWN ISSUES/;
/** Areas that every cluster uses. */
const EVERYBODYS =
  /^(core|server|sys|acl|polic(y|ies)|token|auth|auth\/token|secrets|storage\/raft|raft|identity|expiration|listener|http|plugins|telemetry)$|^(core|server|sys)\/(?!namespaces)/;
const ROUTINE = /^(bump|upgrade|update)[ds]? (the )?(go|golang|plugin)\b/i;
const LONGEST_TEXT = 600;

/**
 * The entries of a vendor's changelog that concern these features. Entries for the Enterprise edition alone are left
 * out, and so are those that a release before the span had already, as a backport.
 *
 * @returns also whether the changelog has the last release of the span
 */
export function changelogNotes(
  markdown: string,
  span: Span,
  features: Features,
): { notes: Note[]; isComplete: boolean } {
  const { entries, versions } = entriesIn(markdown);
  const minor = span.after.replace(/\d+$/, '');
  const had = new Set(
    entries
      .filter(({ version }) => version.startsWith(minor) && semver.lte(version, span.after))
      .map(({ text }) => text),
  );
  const notes = entries
    .filter(({ version }) => isWithin(version, span))
    .toSorted((a, b) => semver.compare(a.version, b.version))
    .flatMap(({ version, text }) => {
      const [, areas = '', said = ''] = /^([\w/, -]{1,80}): (.*)/.exec(text) ?? [];
      const names = areas.split(/, */).map(featureOf);
      const concerns = [...features].flatMap(([feature, paths]) =>
        names.some((name) => covers(name, feature)) ? paths : [],
      );
      if (
        had.has(text) ||
        ROUTINE.test(said) ||
        (concerns.length === 0 && !names.some((name) => EVERYBODYS.test(name)))
      )
        return [];
      had.add(text);
      return [
        {
          release: releaseName({ name: span.name, version }),
          text: text.length > LONGEST_TEXT ? `${text.slice(0, LONGEST_TEXT)}…` : text,
          concerns,
        },
      ];
    });
  return { notes, isComplete: versions.has(span.upTo) };
}

/** Changelogs write the same area in several ways. */
function featureOf(area: string): string {
  return area
    .toLowerCase()
    .replace(/^secret\//, 'secrets/')
    .replace(/^(\w+)\/auth$/, 'auth/$1')
    .replace(/^secrets\/database\//, 'database/')
    .replace(/^core\/(audit|namespaces)$/, '$1')
    .replace(/^(pki|transit|ssh|kv)$/, 'secrets/$1');
}

const SAME: Readonly<Record<string, string>> = {
  'auth/oidc': 'auth/jwt',
  'secrets/openldap': 'secrets/ldap',
  'secrets/generic': 'secrets/kv',
};

function covers(area: string, feature: string): boolean {
  if (area === 'audit' || area === 'database') return feature.startsWith(`${area}/`) && feature !== 'audit/executable';
  return (SAME[area] ?? area) === (SAME[feature] ?? feature);
}

/** Releases begin with `## 1.2.3`, sections with `CHANGES:`, entries with `* `; an entry may go on in the next lines. */
function entriesIn(markdown: string) {
  const entries: { readonly version: string; text: string }[] = [];
  const versions = new Set<string>();
  let version: string | undefined;
  let isWanted = false;
  let entry: (typeof entries)[number] | undefined;
  for (const line of markdown.split(/\r?\n/)) {
    if (/^## +(v?\d|Unreleased)/i.test(line)) {
      version = /^## +v?(\d+\.\d+\.\d+)(?: *$| +\()/.exec(line)?.[1];
      if (version !== undefined) versions.add(version);
      isWanted = false;
    } else if (/^[A-Z][A-Z /]+: *$/.test(line)) isWanted = SECTIONS.test(line);
    if (/^[*-] /.test(line)) {
      entry = isWanted && version !== undefined ? { version, text: line.slice(2) } : undefined;
      if (entry) entries.push(entry);
    } else if (line.trim() === '' || line.startsWith('#')) entry = undefined;
    else if (entry) entry.text += ` ${line.trim()}`;
  }
  return { versions, entries: entries.map((one) => ({ ...one, text: withoutLinks(one.text) })) };
}

function withoutLinks(text: string): string {
  return text
    .replace(/\[([^[\]]*)\]\([^()\s]*\)/g, '$1')
    .replace(/ *\[GH-[^[\]]*\]/g, '')
    .trim();
}
