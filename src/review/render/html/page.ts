import { createHash } from 'node:crypto';
import type { Change, ChangeKind, Finding, Review } from '../../model.js';
import { projectsOf } from '../../projects/join.js';
import { isRefused } from '../../verdict/failed-plan.js';
import { type FindingGroup, findingGroups } from '../groups.js';
import { typesOf } from '../modules.js';
import { type Overview, overviewsOf, splitFindings } from '../overview.js';
import { assumptionOf, changesTitle, DECISIONS, KINDS, SEVERITIES } from '../words.js';
import { changeRows } from './changes.js';
import { text } from './escape.js';
import { otherSections } from './others.js';
import { quorumSection } from './quorum.js';
import { SCRIPT } from './script.js';
import { STYLE } from './style.js';

/** With more changes than this, the browser lays out only what is on the screen. */
const MANY = 300;

/**
 * The review as one self-contained page: it fetches no fonts, scripts or images, and its content security policy
 * forbids that.
 *
 * @param picture - the topology as SVG; empty for none
 * @param pictures - the same for each project of a review of several
 */
export function* renderPage(review: Review, picture: string, pictures: readonly string[] = []): Generator<string> {
  const title = `Quorate review${review.environment === null ? '' : ` · ${review.environment}`}: ${DECISIONS[review.decision]}`;
  yield lines(
    '<!doctype html>',
    '<html lang="en"><head><meta charset="utf-8">',
    `<meta http-equiv="Content-Security-Policy" content="${policy()}">`,
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    `<title>${text(title)}</title><style>${STYLE}</style></head><body>`,
    '<a class="skip" href="#changes">Skip to the changes</a>',
    banner(review),
    toolbar(review),
    `<main class="wrap${review.changes.length > MANY ? ' many' : ''}">`,
  );
  const projects = projectsOf(review);
  if (projects === undefined) yield* bodyOf(review, picture, '', true);
  else {
    yield lines(findingsSection(review.findings));
    for (const [index, { name, review: own }] of projects.entries()) {
      yield projectHeading(name, own);
      yield* bodyOf(own, pictures[index] ?? '', `${index}-`, false);
      yield '</section>\n';
    }
  }
  yield lines(
    '<p id="none" class="empty" hidden>Nothing matches. Press Escape in the search field to see everything.</p>',
    footer(review),
    `</main><script>${SCRIPT}</script></body></html>`,
  );
}

/** @param prefix - keeps the ids of several projects apart */
function* bodyOf(review: Review, picture: string, prefix: string, withFindings: boolean): Generator<string> {
  const overviews = overviewsOf(review);
  const { caused, notes } = splitFindings(withFindings ? review.findings : [], overviews.length > 0);
  yield lines(
    ...overviews.map(overviewSection),
    findingsSection(caused),
    isRefused(review.findings) ? '' : quorumSection(review.quorum),
    topologySection(picture, review.topology.omitted),
  );
  yield* changesSection(review, prefix);
  yield lines(otherSections(review, prefix), findingsSection(notes, 'Notes'));
}

function overviewSection({ title, rows }: Overview): string {
  const items = rows.map(
    ({ label, lines: texts }) => `<dt>${label}</dt>${texts.map((line) => `<dd>${text(line)}</dd>`).join('')}`,
  );
  return `<section><h2>${text(title)}</h2><dl class="card overview">${items.join('')}</dl></section>`;
}

function projectHeading(name: string, { decision, headline }: Review): string {
  return (
    `<section data-section class="project"><header><h2>${text(name)}</h2>` +
    `<span class="pill ${decision}">${DECISIONS[decision]}</span><span class="sub">${text(headline)}</span></header>\n`
  );
}

function lines(...parts: readonly string[]): string {
  return `${parts.join('\n')}\n`;
}

function policy(): string {
  const hash = (content: string) => `'sha256-${createHash('sha256').update(content).digest('base64')}'`;
  return `default-src 'none'; style-src ${hash(STYLE)}; script-src ${hash(SCRIPT)}; base-uri 'none'; form-action 'none'`;
}

function banner({ decision, headline, environment, counts, plan, findings }: Review): string {
  const figures: [string, string, number][] = [
    ['create', 'to create', counts.create],
    ['update', 'to update', counts.update],
    ['destroy', 'to destroy', counts.destroy],
    ['replaced', 'replaced', counts.replace],
    ['forget', 'to forget', counts.forget],
    ['import', 'to import', counts.import],
    ['move', 'moved', counts.move],
    ['drift', 'drifted', counts.drift],
    ['failed', 'failed checks', counts.failed_checks],
    ['unchanged', 'unchanged', counts.unchanged],
  ];
  const shown = figures.filter(([name, , count]) => count > 0 || ['create', 'update', 'destroy'].includes(name));
  const list = shown
    .map(([name, words, count]) => `<li class="${name}"><b>${count}</b><span>${words}</span></li>`)
    .join('');
  const made =
    plan.tool_version === null
      ? ''
      : ` · planned with ${plan.tool === 'unknown' ? '' : `${plan.tool} `}${text(plan.tool_version)}`;
  const where = environment === null ? 'Infrastructure review' : `Review of <strong>${text(environment)}</strong>`;
  const assumption = assumptionOf({ plan });
  const [first = '', ...rest] = headline.split(' · ');
  return (
    `<header class="banner"><div class="wrap"><div class="eyebrow">${where}${made}</div>` +
    `<h1><span class="pill ${decision}">${DECISIONS[decision]}</span><span>${text(first)}</span></h1>` +
    `${rest.length === 0 ? '' : `<p>${text(rest.join(' · '))}</p>`}${assumption === null ? '' : `<p>${text(assumption)}</p>`}${isRefused(findings) ? '' : `<ul class="figures">${list}</ul>`}</div></header>`
  );
}

function toolbar({ changes }: Review): string {
  const kinds = [...new Set(changes.map(({ kind }) => kind))];
  const filter = (kind: ChangeKind) =>
    `<button type="button" data-filter="${kind}" aria-pressed="false">${text(KINDS[kind])}</button>`;
  return (
    '<div class="bar" role="search"><div class="wrap">' +
    '<input id="search" type="search" placeholder="Search addresses, values, findings  ( / )" aria-label="Search the review" autocomplete="off" spellcheck="false">' +
    `<span id="count" role="status" aria-live="polite"></span>${kinds.map(filter).join('')}` +
    '<button type="button" id="open" aria-pressed="false">Open all</button>' +
    '<button type="button" id="theme">Dark</button></div></div>'
  );
}

function topologySection(picture: string, omitted: number): string {
  if (picture === '') return '';
  const legend = [
    ['create', 'comes'],
    ['destroy', 'goes'],
    ['update', 'changes in place'],
    ['keep', 'stays'],
  ].map(([name, words]) => `<li class="${name}"><i></i>${words}</li>`);
  const more = omitted === 0 ? '' : `<li>${omitted} more machines are not drawn</li>`;
  return (
    '<section><h2 id="topology">Topology</h2><div class="card">' +
    `<div class="topology" role="group" aria-label="Topology of the clusters, with what changes">${picture}</div>` +
    `<ul class="legend">${legend.join('')}${more}</ul></div></section>`
  );
}

function* changesSection(review: Review, prefix: string): Generator<string> {
  const { changes } = review;
  yield `<section data-section><h2${prefix === '' || prefix === '0-' ? ' id="changes"' : ''} tabindex="-1">${changesTitle(review)} <small>${changes.length}</small></h2><div class="card">`;
  if (changes.length > FEW) yield typesList(changes);
  if (changes.length === 0) yield '<p class="empty">No resource changes.</p>';
  else yield* changeRows(changes, prefix);
  yield '</div></section>\n';
}

/** With more changes than this, they are also counted by type. */
const FEW = 8;
const MOST_TYPES = 12;

function typesList(changes: readonly Change[]): string {
  const items = typesOf(changes).map(({ kind, count, types }) => {
    const some = types.slice(0, MOST_TYPES).map(({ type, count: of }) => `${of === 1 ? '' : `${of} `}${text(type)}`);
    const more = types.length > MOST_TYPES ? [`${types.length - MOST_TYPES} more types`] : [];
    return `<dt><span class="kind ${kind}">${text(KINDS[kind])}</span> ${count}</dt><dd>${[...some, ...more].join(', ')}</dd>`;
  });
  return `<dl class="types">${items.join('')}</dl>`;
}

function footer({ fingerprint, exit_code: exitCode, counts }: Review): string {
  return (
    `<footer>fingerprint <span class="mono">${text(fingerprint)}</span> · exit code ${exitCode} · ${counts.unchanged} objects unchanged` +
    '<br><kbd>/</kbd> search · <kbd>j</kbd> <kbd>k</kbd> next and previous · <kbd>Enter</kbd> open · <kbd>Esc</kbd> clear</footer>'
  );
}

/** Findings as cards, most severe first. */
function findingsSection(findings: readonly Finding[], title = 'Findings'): string {
  if (findings.length === 0) return '';
  const cards = findingGroups(findings).map(card).join('');
  return `<section data-section><h2 id="${title.toLowerCase()}">${title} <small>${findings.length}</small></h2><div class="card">${cards}</div></section>`;
}

/** More addresses than this are folded. */
const MOST_ADDRESSES = 4;

function card({ finding, addresses }: FindingGroup): string {
  const { severity, code, project, title, detail, cure, acknowledged } = finding;
  const parts = [`<h3>${text(title)}</h3>`];
  if (detail !== null) parts.push(`<p>${text(detail)}</p>`);
  if (cure !== null) parts.push(`<p class="cure">${text(cure)}</p>`);
  if (acknowledged !== null) {
    const by = acknowledged.by === null ? '' : ` by ${text(acknowledged.by)}`;
    parts.push(`<p>acknowledged${by} until ${text(acknowledged.expires)}: ${text(acknowledged.reason)}</p>`);
  }
  const [one] = addresses;
  const single = addresses.length === 1 && one !== undefined ? ` · ${text(one)}` : '';
  const of = project === undefined ? '' : ` · ${text(project)}`;
  parts.push(`<p class="meta mono">${text(code)}${of}${single}</p>`);
  if (addresses.length > 1) parts.push(listOf(addresses));
  return (
    `<article class="finding${acknowledged === null ? '' : ' acknowledged'}" data-item data-kind="finding">` +
    `<div><span class="pill ${severity}">${SEVERITIES[severity]}</span></div><div>${parts.join('')}</div></article>`
  );
}

function listOf(addresses: readonly string[]): string {
  const list = `<ul class="where mono">${addresses.map((address) => `<li>${text(address)}</li>`).join('')}</ul>`;
  return addresses.length <= MOST_ADDRESSES
    ? list
    : `<details><summary>${addresses.length} objects</summary>${list}</details>`;
}
