// Finds the expressions in the strings of Terraform's JSON syntax. It knows their brackets and quotes, and no more.

/** How to change the parts of a template. */
interface Rewrite {
  /** Gets what is between `${` and `}`. */
  readonly expression: (source: string) => string;
  /** Gets what is between `%{` and `}`. @default unchanged */
  readonly directive?: (source: string) => string;
  /** @default unchanged */
  readonly literal?: (text: string) => string;
}

const unchanged = (text: string) => text;

/** Rewrites every string in a JSON value, keys included. */
export function rewriteTemplates<T>(value: T, rewrite: Rewrite): T {
  if (typeof value === 'string') return rewriteTemplate(value, rewrite) as T;
  if (Array.isArray(value)) return value.map((item) => rewriteTemplates(item, rewrite)) as T;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(rewriteTemplates(Object.entries(value), rewrite)) as T;
}

/** The sources of all expressions and directives in a JSON value. */
export function expressionsIn(value: unknown): string[] {
  const found: string[] = [];
  const collect = (source: string) => {
    found.push(source);
    return source;
  };
  rewriteTemplates(value, { expression: collect, directive: collect });
  return found;
}

function rewriteTemplate(text: string, { expression, directive = unchanged, literal = unchanged }: Rewrite): string {
  const opening = /\$\$\{|%%\{|([$%])\{/g;
  let [result, done] = ['', 0];
  for (let found = opening.exec(text); found !== null; found = opening.exec(text)) {
    const [whole, sign] = found;
    if (sign === undefined) continue;
    const end = endOfExpression(text, opening.lastIndex);
    // Terraform reports the syntax error.
    if (end === text.length) break;
    const source = (sign === '$' ? expression : directive)(text.slice(opening.lastIndex, end));
    result += `${literal(text.slice(done, found.index))}${whole}${source}}`;
    done = end + 1;
    opening.lastIndex = done;
  }
  return result + literal(text.slice(done));
}

/** The position of the brace that ends the expression which begins here, or the length of the text. */
function endOfExpression(text: string, start: number): number {
  const open = ['{'];
  const token = /\\.|\$\$\{|%%\{|[$%]\{|["{}]/gs;
  token.lastIndex = start;
  for (const { 0: sign, index } of text.matchAll(token)) {
    const isQuoted = open.at(-1) === '"';
    if (sign === (isQuoted ? '"' : '}')) open.pop();
    else if (isQuoted ? /^[$%]\{$/.test(sign) : /^["{]$/.test(sign)) open.push(sign);
    if (open.length === 0) return index;
  }
  return text.length;
}
