import type { SafeText } from '../mask/safe-text.js';
import type { Review } from '../model.js';
import { drawTopology } from '../topology/draw.js';
import { renderPage } from './html/page.js';
import { renderJson } from './json.js';
import { type MarkdownOptions, renderMarkdown } from './markdown/render.js';
import { renderCodeQuality, renderSarif } from './sarif/render.js';
import { renderTerminal, type TerminalOptions } from './terminal/render.js';

/** Formats of a report. */
export const FORMATS = ['terminal', 'markdown', 'html', 'json', 'sarif', 'codequality'] as const;
export type Format = (typeof FORMATS)[number];

/** Options of all formats; each format uses those that concern it. */
export interface RenderOptions extends MarkdownOptions, TerminalOptions {}

/** Converts options of a command line to options of a report. */
export function renderOptionsFor(options: {
  readonly verbose?: boolean | undefined;
  readonly details?: boolean | undefined;
  readonly reportUrl?: string | undefined;
  readonly next?: readonly SafeText[] | undefined;
}): RenderOptions {
  return {
    verbose: options.verbose ?? false,
    details: options.details ?? false,
    fullReport: options.reportUrl,
    next: options.next,
  };
}

/** Renders a review in the given format. */
export async function render(review: Review, format: Format, options: RenderOptions = {}): Promise<string> {
  return [...(await renderParts(review, format, options))].join('');
}

/** The same in parts, so that a large report can be written while it is rendered. */
export async function renderParts(
  review: Review,
  format: Format,
  options: RenderOptions = {},
): Promise<Iterable<string>> {
  switch (format) {
    case 'markdown':
      return [renderMarkdown(review, options)];
    case 'html':
      return renderPage(review, await drawTopology(review.topology), await picturesOf(review));
    case 'json':
      return renderJson(review);
    case 'sarif':
      return [renderSarif(review)];
    case 'codequality':
      return [renderCodeQuality(review)];
    case 'terminal':
      return [renderTerminal(review, options)];
  }
}

async function picturesOf({ projects = [] }: Review): Promise<string[]> {
  const pictures: string[] = [];
  for (const [index, { topology }] of projects.entries()) pictures.push(await drawTopology(topology, `${index}-`));
  return pictures;
}
