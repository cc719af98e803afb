import * as z from 'zod';
import { counted as countedText } from '../../lib/index.js';

/**
 * Text that may be shown to anybody.
 *
 * Only a {@link Masker} turns foreign text into this type, and {@link say} combines it with the program's own words.
 * Renderers get no other texts, so code that would show an unmasked value of the plan does not compile.
 */
export const safeText = z.string().brand<'SafeText'>();
export type SafeText = z.infer<typeof safeText>;

/** Combines the program's own words with text that is already safe. */
export function say(words: TemplateStringsArray, ...values: readonly (SafeText | number)[]): SafeText {
  let text = words[0] ?? '';
  values.forEach((value, index) => {
    text += `${value}${words[index + 1] ?? ''}`;
  });
  return text as SafeText;
}

/** Joins safe texts with the program's own separator. */
export function joined(parts: readonly SafeText[], separator: string): SafeText {
  return parts.join(separator) as SafeText;
}

/** "1 machine", "3 machines". */
export function counted(count: number, singular: string, plural?: string): SafeText {
  return countedText(count, singular, plural) as SafeText;
}

/** A list for people: the first few, and how many more there are. */
export function listed(parts: readonly SafeText[], limit = 5): SafeText {
  if (parts.length <= limit) return joined(parts, ', ');
  return say`${joined(parts.slice(0, limit), ', ')} and ${parts.length - limit} more`;
}

/** Shown instead of a value that is sensitive as a whole. */
export const SENSITIVE = '(sensitive value)';
