import { counted } from '../../lib/index.js';
import { type CheckKind, some } from '../../sandbox/index.js';
import { seconds, sizeIn } from '../../schema/index.js';
import type { Document, Item, Section } from './document.js';
import type { Note } from './notes.js';
import {
  type Break,
  type Coverage,
  isInconclusive,
  isolationLine,
  type RehearsalReport,
  type Untried,
} from './report.js';

const MOST_PATHS = 5;

const KINDS: Readonly<Record<CheckKind, readonly [one: string, many: string]>> = {
  mount: ['mount', 'mounts'],
  policy: ['policy', 'policies'],
  login: ['login', 'logins'],
  secret: ['key-value mount', 'key-value mounts'],
  ciphertext: ['transit key', 'transit keys'],
  certificate: ['CA', 'CAs'],
  database: ['database connection', 'database connections'],
  identity: ['list of identities', 'lists of identities'],
  audit: ['audit device', 'audit devices'],
  role: ['role', 'roles'],
  key: ['TOTP key', 'TOTP keys'],
  access: ['access check', 'access checks'],
  object: ['object', 'objects'],
  endpoint: ['endpoint', 'endpoints'],
  limit: ['large request', 'large requests'],
  client: ['client format', 'client formats'],
  request: ['request', 'requests'],
};

/** The report of an upgrade, for people. */
export function rehearsalDocument(report: RehearsalReport): Document {
  const { verdict, cluster, snapshot, when, fence } = report;
  return {
    headline: headline(report),
    verdict,
    summary: `Rehearsed on ${when.slice(0, 10)} with a copy of ${snapshotLine(cluster, snapshot)}. ${triedLine(report)}${replayLine(report)}`,
    columns: ['Release', 'Restart', 'Memory', 'Checks'],
    rows: rowsOf(report),
    sections: sectionsOf(report),
    footer: isolationLine(fence),
  };
}

function headline(report: RehearsalReport): string {
  const { verdict, from, to, breaks, differences, untried, coverage, samples, replay } = report;
  const upgrade = `upgrade from ${from} to ${to}`;
  if (verdict === 'breaks') return `The ${upgrade} breaks ${counted(breaks.length, 'thing')}`;
  if (verdict === 'unknown') {
    const failed = untried.filter(isInconclusive).map(({ subject }) => subject);
    return `Cannot tell whether the ${upgrade} works. Could not check: ${some(failed, ', ', 3)}`;
  }
  if (from === to) return `The cluster runs ${to} already, and its snapshot opens`;
  const open = untried.filter(({ kind }) => kind !== 'changelog').map(({ subject }) => subject);
  const held = differences.filter(({ kind }) => kind === 'client').map(({ subject }) => subject);
  const others = differences.length - held.length;
  const unchecked = replay ? replay.requests - replay.checked + replay.unreadable : 0;
  const isPartial = open.length + samples.length + unchecked > 0;
  const result = isPartial
    ? `The ${upgrade} was checked in part, and that part works`
    : `No break found in the ${upgrade}`;
  return [
    `${result}; ${coverage.tried} of ${coverage.total} roles and keys tried`,
    ...(open.length > 0 ? [`Not tried: ${some(open, ', ', 3)}`] : []),
    ...(samples.length > 0 ? [`${counted(samples.length, 'list')} only sampled`] : []),
    ...(unchecked > 0 ? [`${counted(unchecked, 'entry', 'entries')} of the audit log not checked`] : []),
    ...(held.length > 0 ? [`Check your clients for: ${some(held, ', ', 3)}`] : []),
    ...(others > 0 ? [`${counted(others, 'difference')} to review`] : []),
  ].join('. ');
}

/** Which cluster a snapshot is of, when it was taken, and its size. */
export function snapshotLine(
  cluster: RehearsalReport['cluster'] | null,
  snapshot: RehearsalReport['snapshot'],
): string {
  const { taken, bytes, entries, nodes, seal } = snapshot;
  const name = cluster ? `${cluster.name} (${cluster.id})` : 'a cluster whose name is encrypted';
  return `${name} as of ${taken.slice(0, 19)}Z: ${sizeIn(bytes, 'MB')} in ${entries} entries, ${counted(nodes, 'node')}, seal ${seal.type}`;
}

export function triedLine({ tried }: Coverage): string {
  const counts = Object.entries(KINDS).flatMap(([kind, [one, many]]) => {
    const count = tried[kind as CheckKind];
    return count ? counted(count, one, many) : [];
  });
  return `Tried: ${counts.join(', ') || 'nothing'}.`;
}

function replayLine({ replay }: RehearsalReport): string {
  if (!replay) return '';
  const left = [
    [replay.unrouted, 'requests to endpoints that the snapshot does not have'],
    [replay.denied, 'requests that the current release denies in the copy'],
    [replay.unsampled, 'requests outside the sample'],
    [replay.unreadable, 'unreadable lines'],
  ].flatMap(([count, what]) => (count ? `${count} ${what}` : []));
  const rest = left.length > 0 ? ` Left out: ${left.join(', ')}.` : '';
  return ` Audit log: ${replay.checked} of ${replay.requests} successful requests checked.${rest}`;
}

/** The table of releases, and whether each row is bad. */
function rowsOf({ runs }: RehearsalReport): { readonly cells: string[]; readonly isBad: boolean }[] {
  return runs.map(({ release, restart_ms, memory_bytes, passed, failed }, index) => ({
    isBad: failed > 0 || restart_ms === null,
    cells: [
      index === 0 ? `${release} (now)` : release,
      ...(restart_ms === null
        ? ['does not become active', '', '']
        : [
            seconds(restart_ms),
            sizeIn(memory_bytes, 'MB'),
            `${passed} passed${failed > 0 ? `, ${failed} failed` : ''}`,
          ]),
    ],
  }));
}

function named(kind: string, subjects: readonly string[]): string {
  const [one = kind, many = kind] =
    kind === 'log' ? ['logged error', 'logged errors'] : (KINDS[kind as CheckKind] ?? []);
  const names = subjects.map((subject) => `\`${subject}\``).join(', ');
  return `${subjects.length === 1 ? one : many} ${names}`;
}

/** Joins the items that differ only in their subject. */
function grouped<T extends { readonly subject: string }>(items: readonly T[]): (readonly [T, string[]])[] {
  const groups = new Map<string, readonly [T, string[]]>();
  for (const item of items) {
    const key = JSON.stringify({ ...item, subject: '' });
    const group = groups.get(key) ?? [item, []];
    group[1].push(item.subject);
    groups.set(key, group);
  }
  return [...groups.values()];
}

function findings(breaks: readonly Break[]): Item[] {
  return grouped(breaks).map(([{ release, kind, reason, cure, requests, clients = [], related }, subjects]) => [
    kind === 'start' ? `${release} does not become active` : `${named(kind, subjects)}, with ${release}`,
    ...reason.split('\n'),
    ...(related ? [`Same cause: ${some([...new Set(related.map((one) => named(one.kind, [one.subject])))])}`] : []),
    ...(requests ? [`${counted(requests, 'request')} in the audit log, by ${some(clients)}`] : []),
    `Fix: ${cure}`,
  ]);
}

/** What was left out, by name, and what was only sampled. */
export function gapSections(untried: readonly Untried[], samples: readonly string[]): Section[] {
  const items = grouped(untried).map(
    ([{ kind, reason }, subjects]): Item => [named(kind, subjects), ...reason.split('\n')],
  );
  return [
    { title: 'Not tried', items },
    { title: 'Sampled', items: samples.map((sample) => [sample]) },
  ];
}

function sectionsOf({ breaks, differences, untried, samples, notes, changelog, steps }: RehearsalReport): Section[] {
  const noted = ({ release, text, concerns }: Note): Item => {
    const paths = concerns.map((path) => `\`${path}\``);
    return [some([release, ...paths], ', ', 1 + MOST_PATHS), text];
  };
  const held = differences.filter(({ kind }) => kind === 'client');
  const removed = differences.filter(({ kind }) => kind === 'endpoint');
  const others = differences.filter((one) => !held.includes(one) && !removed.includes(one));
  const summaries = removed.map(
    ({ subject, release, reason, cure }): Item => [`${subject}, with ${release}: ${reason}. ${cure}`],
  );
  const details = [...breaks, ...differences].flatMap(({ related = [] }) => related);
  return [
    { title: 'What breaks', style: 'failure', items: findings(breaks) },
    { title: 'What breaks if clients hold or send it', items: findings(held) },
    ...gapSections(untried, samples),
    { title: 'What else differs', items: [...findings(others), ...summaries] },
    {
      title: 'Removals and related failures in full',
      style: 'folded',
      items: details.map(({ subject, reason }) => [subject, reason]),
    },
    { title: 'What changes for clients and servers', items: notes.map(noted) },
    { title: 'Steps', style: 'numbered', items: steps.map((step) => [step]) },
    { title: "From the vendor's changelog, for the features in use", style: 'folded', items: changelog.map(noted) },
  ];
}
