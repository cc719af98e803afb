import { closeSync, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Review } from '../model.js';
import { type Format, type RenderOptions, renderParts } from '../render/index.js';

/** Number of characters that are collected before each write. */
const BLOCK = 64 * 1024;

/** Writes a report to a file and replaces the file's old content. */
export async function writeReport(
  review: Review,
  format: Format,
  path: string,
  options: RenderOptions = {},
): Promise<void> {
  const parts = await renderParts(review, format, options);
  const file = openSync(path, 'w');
  try {
    let block = '';
    for (const part of parts) {
      block += part;
      if (block.length < BLOCK) continue;
      writeFileSync(file, block);
      block = '';
    }
    writeFileSync(file, block);
  } finally {
    closeSync(file);
  }
}

/** The file of an artifact that a later job posts. */
export const REVIEW_FILE = 'review.json';

/**
 * Writes the report to files, for a job that may not comment: a later job with more rights posts `review.json`.
 *
 * That job renders the JSON again. It never posts the Markdown of the artifact, because the author of the pull request
 * could have written it.
 */
export async function writeArtifact(review: Review, dir: string): Promise<string[]> {
  mkdirSync(dir, { recursive: true });
  const files = { [REVIEW_FILE]: 'json', 'review.html': 'html', 'comment.md': 'markdown' } as const;
  for (const [name, format] of Object.entries(files)) await writeReport(review, format, join(dir, name));
  return Object.keys(files).map((name) => join(dir, name));
}
