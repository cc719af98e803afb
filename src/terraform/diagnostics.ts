// What Quorate's provider says in the text output of `terraform plan -no-color`.

/** The warnings of Quorate's provider in Terraform's output, without the lines that quote the configuration. */
export function ownWarnings(output: string): readonly string[] {
  const warning = /^(Warning: .+(?:\n.+)*)\n\n {2}with \S*quorate_.+(?:\n.+)*\n\n((?!Warning: ).+(?:\n.+)*)/gm;
  return [...output.matchAll(warning)].map(
    ([, summary = '', detail = '']) => `${summary.replaceAll('\n', ' ')}\n  ${detail.replaceAll('\n', ' ')}`,
  );
}

/**
 * Its errors, each once and without the lines that quote the configuration. Null if there is none, or if anything else
 * failed too.
 */
export function ownErrors(output: string): string | null {
  const errors = output.split(/^(?=(?:Error|Warning): )/m).filter((block) => block.startsWith('Error: '));
  if (errors.length === 0 || !errors.every((error) => error.startsWith('Error: QRT-'))) return null;
  return [...new Set(errors.map((error) => error.replace(/\n\n {2}with .+(?:\n.+)*/, '').trim()))].join('\n');
}
