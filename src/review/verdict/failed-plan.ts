import type { Masker } from '../mask/masker.js';
import { joined, type SafeText, say } from '../mask/safe-text.js';
import type { Finding, QuorumVerdict } from '../model.js';
import { findingOf } from './draft.js';

/** An error of `terraform plan`, with the line breaks that Terraform printed. */
export interface PlanError {
  readonly summary: string;
  readonly detail: string;
}

interface Verdicts {
  readonly findings: Finding[];
  readonly quorum: QuorumVerdict[];
}

/** In characters. Some providers quote whole responses. */
const LONGEST_QUOTE = 1_500;

/** Whether Quorate's provider raised the error: only its errors have a code. */
export function isRefusal({ summary }: PlanError): boolean {
  return summary.startsWith('QRT-');
}

/** Whether Quorate refused the plan that has these findings. */
export function isRefused(findings: readonly Finding[]): boolean {
  return findings.some(({ code }) => code === 'QRV-PLAN-REFUSED');
}

/**
 * Corrects the verdicts on a plan that failed. Such a plan ends at the error and is never applied, so it has no timeline.
 *
 * @param errors empty if only the plan is known
 */
export function judgeFailure({ findings, quorum }: Verdicts, errors: readonly PlanError[], masker: Masker): Verdicts {
  const refusals = errors.filter(isRefusal).map(({ summary, detail }) =>
    findingOf({
      code: 'QRV-PLAN-REFUSED',
      title: quote(summary, masker),
      ...(detail !== '' && { fix: quote(detail, masker) }),
    }),
  );
  const failures = errors
    .filter((error) => !isRefusal(error))
    .map(({ summary, detail }) =>
      findingOf({
        code: 'QRV-PLAN-ERRORED',
        title: say`planning failed: ${quote(summary, masker)}`,
        ...(detail !== '' && { detail: quote(detail, masker) }),
      }),
    );
  const refused = refusals.length > 0;
  const others = findings
    .filter(({ area }) => !refused || area !== 'quorum')
    .flatMap((finding) => (finding.code === 'QRV-PLAN-ERRORED' && errors.length > 0 ? failures : [finding]));
  return { findings: [...refusals, ...others], quorum: quorum.map((verdict) => withoutTimeline(verdict, refused)) };
}

function withoutTimeline(cluster: QuorumVerdict, refused: boolean): QuorumVerdict {
  const bare = { ...cluster, lowest_tolerance: null, moments: [] };
  if (refused) return { ...bare, verdict: 'blocked', headline: say`the plan is refused, so nothing changes` };
  if (cluster.verdict === 'blocked' || cluster.verdict === 'unclear') return bare;
  return { ...bare, verdict: 'unclear', headline: say`cannot tell whether quorum is kept: planning failed` };
}

/** Masks twice: a secret may contain line breaks, and Terraform may have wrapped one that contains spaces. */
function quote(text: string, masker: Masker): SafeText {
  const line = masker.message(masker.message(text).replaceAll('\n', ' '));
  return line.length <= LONGEST_QUOTE ? line : joined([line.slice(0, LONGEST_QUOTE) as SafeText, say`…`], '');
}
