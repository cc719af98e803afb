// What an offline review and its provider agree on. There, a stand-in takes the place of every other provider's resource.
import { createHash } from 'node:crypto';

/** Variable with the path of a JSON file of {@link StandInType} by resource type. It makes the provider work offline. */
export const STAND_INS = 'QUORATE_PROVIDER_STAND_INS';

/** A further argument of each stand-in: the names of its configured arguments with commas, a space, and its address. */
export const STAND_IN_ARGUMENT = 'quorate_stand_in';

/** The schema of a stand-in, as far as the configurations show it. */
export interface StandInType {
  readonly arguments: readonly string[];
  /** Attributes that expressions may read. They get a placeholder unless they are configured. */
  readonly computed: readonly string[];
  /** Arguments whose change replaces the object. */
  readonly replacing: readonly string[];
  readonly sensitive: readonly string[];
}

/** The beginning of every placeholder. */
export const ASSUMED = 'assumed:';

/** Text for a value that only a deploy knows. It ends in eight hexadecimal digits, as the ID of an instance does. */
export function placeholderFor(name: string): string {
  const digits = createHash('sha256').update(name).digest('hex').slice(0, 8);
  return `${ASSUMED}${name.replace(/[^\w-]+/g, '.')}:${digits}`;
}

/** Whether a value, or any part of it, is a placeholder. */
export function hasPlaceholder(value: unknown): boolean {
  return JSON.stringify(value ?? null).includes(ASSUMED);
}

/** The text with the name of each placeholder in its place. */
export function withoutPlaceholders(text: string): string {
  return text.replaceAll(new RegExp(`${ASSUMED}([\\w.-]+):[0-9a-f]{8}`, 'g'), '$1');
}
