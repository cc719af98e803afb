// Path patterns of ACL policies: `+` stands for one segment, and a final `*` for any rest.

export interface Pattern {
  readonly text: string;
  /** With a final `*`, the last one is a prefix. */
  readonly segments: readonly string[];
  readonly isGlob: boolean;
}

export function patternOf(text: string): Pattern {
  const isGlob = text.endsWith('*');
  return { text, isGlob, segments: (isGlob ? text.slice(0, -1) : text).split('/') };
}

export function matches({ segments, isGlob }: Pattern, path: readonly string[]): boolean {
  if (isGlob ? path.length < segments.length : path.length !== segments.length) return false;
  return segments.every(
    (part, at) =>
      part === '+' || (isGlob && at === segments.length - 1 ? path[at]?.startsWith(part) : part === path[at]),
  );
}

/**
 * Sorts the pattern that wins first. As in the engines: the latest first wildcard, then no final `*`, then the fewest
 * `+`, then the longest, then the last in the alphabet.
 */
export function byPriority(a: Pattern, b: Pattern): number {
  const pluses = ({ segments }: Pattern) => segments.filter((one) => one === '+').length;
  const wildcard = (one: Pattern) => {
    if (pluses(one) > 0) return one.text.indexOf('+');
    return one.isGlob ? one.text.length - 1 : Number.MAX_SAFE_INTEGER;
  };
  return (
    wildcard(b) - wildcard(a) ||
    Number(a.isGlob) - Number(b.isGlob) ||
    pluses(a) - pluses(b) ||
    b.text.length - a.text.length ||
    (a.text < b.text ? 1 : -1)
  );
}

/** In no pattern, so only wildcards match it. */
const ANY = '\0';

/**
 * For each length up to `depth`, the most general path that all these patterns match. Whatever else matches it matches
 * all their common paths of that length, so it shows whether they win anywhere.
 */
export function commonPaths(patterns: readonly Pattern[], depth: number): string[][] {
  const paths: string[][] = [];
  const path: string[] = [];
  for (let at = 0; at < depth; at += 1) {
    let [literal, prefix]: [string | undefined, string] = [undefined, ''];
    for (const { segments, isGlob } of patterns) {
      const part = segments[at];
      if (part === undefined && !isGlob) return paths;
      if (part === undefined || part === '+') continue;
      if (isGlob && at === segments.length - 1) prefix = part.length > prefix.length ? part : prefix;
      else if ((literal ?? part) !== part) return paths;
      else literal = part;
    }
    path.push(literal ?? `${prefix}${ANY}`);
    if (patterns.every((pattern) => matches(pattern, path))) paths.push([...path]);
  }
  return paths;
}
