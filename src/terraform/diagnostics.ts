// Reads diagnostics from the output of `terraform plan -no-color`. The plan itself only records that there was an error.
import type { PlanError } from '../review/index.js';

/** The resource and the quoted configuration, between summary and detail. */
const SOURCE = /\n\n {2}(?:with|on) .+(?:\n.+)*/;

/** What Terraform prints after its last diagnostic. */
const TRAILER = /^(?:─{10}|Releasing state lock|Saved the plan to)[\s\S]*/m;

/** The warnings of Quorate's provider, without the lines that quote the configuration. */
export function ownWarnings(output: string): readonly string[] {
  const warning = /^(Warning: .+(?:\n.+)*)\n\n {2}with \S*quorate_.+(?:\n.+)*\n\n((?!Warning: ).+(?:\n.+)*)/gm;
  return [...output.matchAll(warning)].map(
    ([, summary = '', detail = '']) => `${summary.replaceAll('\n', ' ')}\n  ${detail.replaceAll('\n', ' ')}`,
  );
}

/** The errors of Quorate's provider as text. Null if there is none, or if anything else failed too. */
export function ownErrors(output: string): string | null {
  const errors = errorBlocks(output);
  return errors.length > 0 && errors.every((error) => error.startsWith('Error: QRT-')) ? errors.join('\n') : null;
}

/** The errors of all providers and of Terraform itself, not masked. */
export function planErrors(output: string): readonly PlanError[] {
  return errorBlocks(output).map((block) => {
    const [summary = '', ...detail] = block.slice('Error: '.length).split('\n\n');
    return { summary, detail: detail.join('\n') };
  });
}

/** Each error once, without the lines that quote the configuration. */
function errorBlocks(output: string): string[] {
  const errors = output.split(/^(?=(?:Error|Warning): )/m).filter((block) => block.startsWith('Error: '));
  return [...new Set(errors.map((error) => error.replace(SOURCE, '').replace(TRAILER, '').trim()))];
}
