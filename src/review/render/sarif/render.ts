import { hexSha256 } from '../../../lib/index.js';
import { visible } from '../../../schema/index.js';
import type { Finding, Review, Severity } from '../../model.js';
import { CATALOGUE } from '../../verdict/catalogue.js';
import { withSubject } from '../../verdict/headline.js';

/** The file that findings are reported for. Code hosts require one, but a plan is not a file of the repository. */
const FILE = 'plan.json';

const MANUAL = 'docs/reference/findings.md';

/** GitHub accepts up to 25,000 results but shows only 5,000. The most severe come first. */
const MOST_RESULTS = 5_000;

const LEVELS: Readonly<Record<Severity, 'error' | 'warning' | 'note'>> = {
  blocked: 'error',
  unclear: 'error',
  approval: 'warning',
  note: 'note',
};

/**
 * The findings as a SARIF 2.1.0 log, for code scanning and for tools that collect results.
 *
 * GitHub ignores suppressions, so acknowledged findings are left out, which closes their alerts. An acknowledged
 * finding that blocks the plan stays, as a warning.
 */
export function renderSarif(review: Review): string {
  const names = Object.keys(CATALOGUE).sort();
  const open = review.findings.filter(({ severity, acknowledged }) => acknowledged === null || severity === 'blocked');
  const log = {
    $schema: 'https://json.schemastore.org/sarif-2.1.0.json',
    version: '2.1.0',
    runs: [
      {
        tool: { driver: { name: 'Quorate review', rules: names.map((id) => ruleOf(id)) } },
        // The part before the last slash is the category. A new log replaces the previous one of the same category.
        automationDetails: { id: `quorate-review/${encodeURIComponent(review.environment ?? 'plan')}/` },
        columnKind: 'utf16CodeUnits',
        results: open.slice(0, MOST_RESULTS).map((finding) => resultOf(finding, names)),
        invocations: [{ executionSuccessful: !review.plan.errored, exitCode: review.exit_code }],
        properties: { decision: review.decision, fingerprint: review.fingerprint },
      },
    ],
  };
  return `${JSON.stringify(log, null, 2)}\n`;
}

/** The findings as a Code Quality report of GitLab: `artifacts:reports:codequality` shows it in a merge request. */
export function renderCodeQuality(review: Review): string {
  const severities = { blocked: 'blocker', unclear: 'critical', approval: 'major', note: 'info' } as const;
  const issues = review.findings
    .filter(({ severity, acknowledged }) => acknowledged === null || severity === 'blocked')
    .map((finding) => ({
      description: visible(withSubject(finding)).replace(/\s+/g, ' '),
      check_name: finding.code,
      fingerprint: identityOf(finding, review.environment),
      severity: severities[finding.severity],
      location: { path: FILE, lines: { begin: 1 } },
    }));
  return `${JSON.stringify(issues, null, 2)}\n`;
}

function ruleOf(id: string) {
  const { summary, severity, area } = CATALOGUE[id as keyof typeof CATALOGUE];
  const help = `${summary} Findings, and how to acknowledge one, are described in ${MANUAL}.`;
  return {
    id,
    name: id,
    shortDescription: { text: summary },
    fullDescription: { text: summary },
    help: { text: help, markdown: help.replace(MANUAL, `\`${MANUAL}\``) },
    defaultConfiguration: { level: LEVELS[severity] },
    properties: { tags: [area], severity },
  };
}

function resultOf(finding: Finding, names: readonly string[]) {
  const { code, severity, address, detail, cure, acknowledged } = finding;
  const text = [withSubject(finding), detail, cure].filter((part) => part !== null).join('\n');
  return {
    ruleId: code,
    ruleIndex: names.indexOf(code),
    level: acknowledged === null ? LEVELS[severity] : 'warning',
    message: { text: plain(text) },
    locations: [
      {
        physicalLocation: {
          artifactLocation: { uri: FILE },
          region: { startLine: 1, startColumn: 1, endLine: 1, endColumn: 2 },
        },
        ...(address === null ? {} : { logicalLocations: [{ fullyQualifiedName: address, kind: 'resource' }] }),
      },
    ],
    // The only fingerprint that GitHub uses. It leaves out the wording, so that a reworded finding keeps its alert.
    partialFingerprints: { primaryLocationLineHash: `${identityOf(finding, null)}:1` },
  };
}

function identityOf({ code, project, address }: Finding, environment: string | null): string {
  const of = [environment, code, address];
  return hexSha256(JSON.stringify(project === undefined ? of : [...of, project])).slice(0, 32);
}

/** Messages may contain links, `[text](target)`. Foreign text must not become one, nor hide or reorder other text. */
function plain(text: string): string {
  return visible(text)
    .replace(/\](?=\()/g, '] ')
    .replace(/[<>]/g, (sign) => (sign === '<' ? '‹' : '›'));
}
