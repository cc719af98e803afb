import { type Colour, describeTolerance, type Paint, paintFor, spareVoters } from '../../../schema/index.js';
import { counted, listed, type SafeText } from '../../mask/safe-text.js';
import { type Change, type Decision, engineChange, type Review, type Severity } from '../../model.js';
import { projectsOf } from '../../projects/join.js';
import { withSubject } from '../../verdict/headline.js';
import { explanationOf, notListed } from '../details.js';
import { type FindingGroup, findingGroups, rowsOf } from '../groups.js';
import { attributeLines } from '../markdown/change.js';
import { phasesOf } from '../phases.js';
import { votesText } from '../votes.js';
import { DECISIONS, KINDS, SEVERITIES, signOf } from '../words.js';

/** What a terminal report depends on besides the review. */
export interface TerminalOptions {
  /** @default false */
  readonly colour?: boolean;
  /** Attributes that do not change are listed as well. @default false */
  readonly verbose?: boolean;
  /** Commands that apply what was reviewed. @default not shown */
  readonly next?: readonly SafeText[] | undefined;
}

const COLOURS: Readonly<Record<Decision | Severity, Colour>> = {
  nothing: 'green',
  changes: 'green',
  approval: 'yellow',
  unclear: 'magenta',
  blocked: 'red',
  note: 'cyan',
};

/** The review for a terminal: changes first, and the verdict last, right above the prompt; so are the gravest projects. */
export function renderTerminal(review: Review, options: TerminalOptions = {}): string {
  const paint = paintFor(options.colour ?? false, {});
  const projects = projectsOf(review);
  const blocks =
    projects === undefined
      ? bodyOf(review, paint, options)
      : projects
          .toReversed()
          .flatMap(({ name, review: own }) => [projectLine(name, own, paint), ...bodyOf(own, paint, options)]);
  const all = [heading(review, paint), ...blocks, verdict(review, paint, options.next ?? [])];
  return `${all.filter((block) => block !== '').join('\n\n')}\n`;
}

function projectLine(name: string, { decision, headline }: Review, paint: Paint): string {
  return `${paint('bold', `Project ${name}`)}: ${paint(COLOURS[decision], DECISIONS[decision])} ${paint('dim', `— ${headline}`)}`;
}

function bodyOf(review: Review, paint: Paint, options: TerminalOptions): string[] {
  return [
    section(paint('bold', 'Changes'), changeBlocks(review.changes, paint, options.verbose ?? false)),
    section(
      paint('bold', 'Changed outside of Terraform'),
      review.drift.map((change) => changeBlock(change, paint, false)),
    ),
    section(
      paint('bold', 'Deferred'),
      review.deferred.map(({ change, reason }) => `${line(change, paint)} (${reason})`),
    ),
    section(
      paint('bold', 'Actions'),
      review.actions.map(({ address, type }) => `  ${address} ${paint('dim', type)}`),
    ),
    section(
      paint('bold', 'Outputs'),
      review.outputs.map((output) => outputBlock(output, paint)),
    ),
    section(
      paint('bold', 'Checks'),
      review.checks.map(
        ({ address, status, problems }) =>
          `  ${status} ${address}${problems.map((problem) => `: ${problem}`).join('')}`,
      ),
    ),
    quorum(review, paint, options.verbose ?? false),
    section(
      paint('bold', 'Findings'),
      findingGroups(review.findings).map((group) => findingBlock(group, paint, options.verbose ?? false)),
    ),
  ];
}

function heading({ environment, plan }: Review, paint: Paint): string {
  const made =
    plan.tool_version === null
      ? ''
      : paint('dim', ` (${plan.tool === 'unknown' ? 'plan' : plan.tool} ${plan.tool_version})`);
  return `${paint('bold', environment === null ? 'Review' : `Review of ${environment}`)}${made}`;
}

function section(title: string, blocks: readonly string[]): string {
  return blocks.length === 0 ? '' : `${title}\n${blocks.join('\n')}`;
}

function line(change: Change, paint: Paint): string {
  const colour = KIND_COLOURS[change.kind];
  const explanation = explanationOf(change);
  const why = explanation === '' ? '' : paint('dim', ` — ${explanation}`);
  const what = change.subject === undefined ? '' : ` ${change.subject}`;
  return `  ${paint(colour, `${signOf(change).padStart(3)} ${KINDS[change.kind]}`)} ${paint('bold', change.address)}${what}${why}`;
}

const KIND_COLOURS: Readonly<Record<Change['kind'], Colour>> = {
  create: 'green',
  import: 'green',
  update: 'yellow',
  replace: 'red',
  delete: 'red',
  forget: 'magenta',
  move: 'cyan',
  read: 'cyan',
  'no-op': 'dim',
};

/** One block for each object. A large group of similar objects is one block, unless `verbose` asks for each. */
function changeBlocks(changes: readonly Change[], paint: Paint, verbose: boolean): string[] {
  if (verbose) return changes.map((change) => changeBlock(change, paint, true));
  return rowsOf(changes).flatMap((row) => {
    const group = typeof row === 'number' ? { places: [row] } : row;
    const members = group.places.flatMap((place) => changes[place] ?? []);
    const [first] = members;
    if (first === undefined || !('name' in group)) return members.map((change) => changeBlock(change, paint, false));
    const common = first.attributes.filter((attribute) => members.every((change) => hasSame(change, attribute)));
    const why = group.why === '' ? '' : paint('dim', ` — ${group.why}`);
    const head = `${paint(KIND_COLOURS[group.kind], `${signOf(first).padStart(3)} ${KINDS[group.kind]}`)} ${paint('bold', `${group.count} × ${group.name}`)}`;
    return [
      [
        `  ${head}: ${listed(group.keys, MOST_ADDRESSES)}${why}`,
        ...(group.kind === 'delete' || group.kind === 'forget' ? [] : attributes(common, paint)),
        paint('dim', '        --verbose lists each of them'),
      ].join('\n'),
    ];
  });
}

function hasSame({ attributes: list }: Change, { path, before, after }: Change['attributes'][number]): boolean {
  return list.some((other) => other.path === path && other.before === before && other.after === after);
}

function changeBlock(change: Change, paint: Paint, verbose: boolean): string {
  const lines = [line(change, paint)];
  if (change.kind !== 'delete' && change.kind !== 'forget') lines.push(...attributes(change.attributes, paint));
  const missing = notListed(change);
  if (missing.changed > 0)
    lines.push(paint('dim', `        not listed: ${counted(missing.changed, 'more attribute')}`));
  if (verbose) {
    lines.push(...change.unchanged.map(({ path, value }) => paint('dim', `          ${path}: ${value}`)));
    if (missing.unchanged > 0) lines.push(paint('dim', `          … ${missing.unchanged} more unchanged`));
  }
  return lines.join('\n');
}

function attributes(list: Change['attributes'], paint: Paint): string[] {
  return list.flatMap(attributeLines).map((text) => {
    const shown = `        ${text.replaceAll('\n', '⏎')}`;
    if (text.startsWith('+')) return paint('green', shown);
    if (text.startsWith('-')) return paint('red', shown);
    return text.startsWith('!') ? paint('yellow', shown) : paint('dim', shown);
  });
}

function outputBlock({ name, kind, attributes: list }: Review['outputs'][number], paint: Paint): string {
  return [`  ${paint('bold', name)} ${paint('dim', KINDS[kind])}`, ...attributes(list, paint)].join('\n');
}

function quorum({ quorum: verdicts }: Review, paint: Paint, verbose: boolean): string {
  const touched = verdicts.filter(({ verdict: kind }) => kind !== 'untouched');
  const blocks = touched.flatMap(({ cluster, headline, engine, moments }) => {
    const change = engineChange(engine);
    const versions = change === null ? '' : paint('dim', ` (${change})`);
    // The changes already list every step of the membership plan, so this shows only its phases.
    const shown = verbose ? moments : phasesOf(moments);
    const wide = Math.max(0, ...shown.map((moment) => votesText(moment).length));
    const rows = shown.map((moment, index) => {
      const { what, quorum: needed, tolerance } = moment;
      const figures = `voters ${votesText(moment).padEnd(wide)}  quorum ${needed ?? '?'}  tolerance ${describeTolerance(moment)}`;
      const colour = tolerance === null || tolerance > 0 ? 'dim' : spareVoters(moment) === 0 ? 'yellow' : 'red';
      return `    ${String(index + 1).padStart(2)}  ${paint(colour, figures)}  ${what}`;
    });
    return [`  ${paint('bold', cluster)}: ${headline}${versions}`, ...rows];
  });
  return section(paint('bold', 'Quorum'), blocks);
}

const MOST_ADDRESSES = 5;

function findingBlock({ finding, addresses }: FindingGroup, paint: Paint, verbose: boolean): string {
  const { severity, code, title, detail, cure, acknowledged } = finding;
  const colour = acknowledged === null ? COLOURS[severity] : 'dim';
  const what = addresses.length > 1 ? title : withSubject(finding);
  const lines = [`  ${paint(colour, `${SEVERITIES[severity]} ${code}`)} ${what}`];
  if (addresses.length > 1) lines.push(`      ${listed(addresses, verbose ? addresses.length : MOST_ADDRESSES)}`);
  if (detail !== null) lines.push(paint('dim', `      ${detail}`));
  if (cure !== null) lines.push(`      ${cure}`);
  if (acknowledged !== null)
    lines.push(paint('dim', `      acknowledged until ${acknowledged.expires}: ${acknowledged.reason}`));
  return lines.join('\n');
}

function verdict(review: Review, paint: Paint, next: readonly string[]): string {
  const word = paint(COLOURS[review.decision], paint('bold', DECISIONS[review.decision].toUpperCase()));
  const when = review.decision === 'changes' ? 'next:' : 'once it is approved:';
  const commands = next.map((command) => `\n${paint('dim', when)} ${command}`).join('');
  return `${word}  ${review.headline}\n${paint('dim', `fingerprint ${review.fingerprint} · exit code ${review.exit_code}`)}${commands}`;
}
