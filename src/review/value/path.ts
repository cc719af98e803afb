import type { Masker } from '../mask/masker.js';
import type { SafeText } from '../mask/safe-text.js';
import { rememberedWith } from './remembered.js';

/** A path inside a value. */
export type Path = readonly (string | number)[];

/** The path of a whole value. */
export const ROOT: Path = [];

/** Most steps that are kept below one path: the keys of a map can differ in every object. */
const MOST = 1_000;

const stepsBelow = rememberedWith((_path: Path) => new Map<string | number, Path>());

/** A path with one more step. Thousands of objects have the same attributes: they share one path for each. */
export function longer(path: Path, step: string | number): Path {
  const steps = stepsBelow(path);
  const known = steps.get(step);
  if (known !== undefined) return known;
  const made = [...path, step];
  if (steps.size < MOST) steps.set(step, made);
  return made;
}

const PLAIN = /^[A-Za-z_][A-Za-z0-9_-]*$/;

/** The path as Terraform writes it: `ingress[0].cidr_blocks`, `tags["a b"]`. */
export function formatPath(path: Path): string {
  let text = '';
  for (const step of path) {
    if (typeof step === 'number') text += `[${step}]`;
    else if (!PLAIN.test(step)) text += `[${JSON.stringify(step)}]`;
    else text += text === '' ? step : `.${step}`;
  }
  return text;
}

/** The path for readers. Keys are masked before they are quoted: a quoted secret is no longer recognised. */
export function showPath(path: Path, masker: Masker): SafeText {
  return formatPath(path.map((step) => (typeof step === 'string' ? masker.text(step) : step))) as SafeText;
}

/** The same for paths that nobody changes: each is written once for all objects that have it. */
export const pathsFor = rememberedWith((masker: Masker) => rememberedWith((path: Path) => showPath(path, masker)));

/** True when one path is the beginning of the other: a change of one can be a change of the other. */
export function overlaps(a: Path, b: Path): boolean {
  const length = Math.min(a.length, b.length);
  for (let index = 0; index < length; index += 1) {
    if (String(a[index]) !== String(b[index])) return false;
  }
  return true;
}

/** True when `path` lies at or below `prefix`. */
export function within(path: Path, prefix: Path): boolean {
  return prefix.length <= path.length && overlaps(path, prefix);
}
