import { setFlagsFromString } from 'node:v8';

const LARGE_CHARACTERS = 500_000;

/**
 * Prepares for the text of a plan, and returns it. Node.js lets the space for new objects grow, which makes reviews of
 * large plans slower and costs up to 90 MB. Small ones do without the option: with it, V8 refuses all compiled code.
 */
export function toBeReviewed(text: string): string {
  if (text.length > LARGE_CHARACTERS) setFlagsFromString('--semi-space-growth-factor=1');
  return text;
}
