// Finds the patterns of a policy that can share a path with another pattern, without looking at all of them.
import type { Pattern } from './patterns.js';

/** The patterns that begin with the same segments, by their positions in the list. */
interface Branch {
  /** By the next segment, which may be `+`. */
  readonly children: Map<string, Branch>;
  /** Those that end here with `*`, by the prefix before it. */
  readonly globs: Map<string, number[]>;
  /** Those that end here without one. */
  readonly ends: number[];
}

const newBranch = (): Branch => ({ children: new Map(), globs: new Map(), ends: [] });

export class PatternIndex<T extends Pattern> {
  readonly #root = newBranch();

  constructor(private readonly patterns: readonly T[]) {
    patterns.forEach(({ segments, isGlob }, position) => {
      let branch = this.#root;
      for (const segment of isGlob ? segments.slice(0, -1) : segments) {
        const child = branch.children.get(segment) ?? newBranch();
        branch.children.set(segment, child);
        branch = child;
      }
      const prefix = prefixOf(segments.at(-1));
      if (isGlob) branch.globs.set(prefix, [...(branch.globs.get(prefix) ?? []), position]);
      else branch.ends.push(position);
    });
  }

  /** In the order of the list. */
  overlapping({ segments, isGlob }: Pick<Pattern, 'segments' | 'isGlob'>): T[] {
    const positions: number[] = [];
    const visit = ({ children, globs, ends }: Branch, at: number): void => {
      if (at >= segments.length) positions.push(...ends);
      if (at >= segments.length && !isGlob) return;
      const segment = segments[at];
      const isPrefix = segment === '+' || (isGlob && at >= segments.length - 1);
      const text = prefixOf(segment);
      for (const prefix of isPrefix || globs.size <= text.length ? globs.keys() : prefixesOf(text)) {
        if (text.startsWith(prefix) || (isPrefix && prefix.startsWith(text)))
          positions.push(...(globs.get(prefix) ?? []));
      }
      for (const name of isPrefix ? children.keys() : [text, '+']) {
        const child = name === '+' || name.startsWith(text) ? children.get(name) : undefined;
        if (child) visit(child, at + 1);
      }
    };
    visit(this.#root, 0);
    return positions.sort((a, b) => a - b).flatMap((position) => this.patterns[position] ?? []);
  }
}

/** What every segment that this one matches begins with. */
function prefixOf(segment = ''): string {
  return segment === '+' ? '' : segment;
}

function prefixesOf(text: string): string[] {
  return Array.from({ length: text.length + 1 }, (_, length) => text.slice(0, length));
}
