import { Lazy } from 'cdktf';

/** An attribute in the form that cdktf's HCL renderer takes. */
interface HclAttribute {
  readonly value: unknown;
  readonly isBlock: false;
  readonly type: 'reference';
  readonly storageClassType: 'reference';
}

/**
 * Renders a value for `synthesizeHclAttributes`. cdktf's own renderer guesses the types of nested values, breaks
 * multi-line strings, and quotes every string that contains an interpolation.
 */
export function hclAttribute(value: unknown): HclAttribute {
  const text = Lazy.anyValue({ produce: (context) => hclExpression(context.resolve(value)) });
  return { value: text, isBlock: false, type: 'reference', storageClassType: 'reference' };
}

/**
 * Translates a value from Terraform's JSON syntax into an expression in native syntax.
 *
 * The result contains no `${`: a single interpolation becomes its expression, any other template becomes a `join`.
 */
export function hclExpression(value: unknown): string {
  if (typeof value === 'string') return stringExpression(value);
  if (Array.isArray(value)) return `[${value.map(hclExpression).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return String(value);
  const members = Object.entries(value)
    .filter(([, member]) => member !== undefined)
    .map(([key, member]) => `  ${keyOf(key)} = ${hclExpression(member).replaceAll('\n', '\n  ')}`);
  return members.length === 0 ? '{}' : `{\n${members.join('\n')}\n}`;
}

function keyOf(key: string): string {
  return /^[A-Za-z_][\w-]*$/.test(key) ? key : quoted(key);
}

function stringExpression(text: string): string {
  const parts = templateParts(text);
  const [only] = parts;
  if (parts.length === 1 && only?.expression) return only.text;
  if (parts.every(({ expression }) => !expression)) return quoted(parts.map((part) => part.text).join(''));
  return `join("", [${parts.map((part) => (part.expression ? part.text : quoted(part.text))).join(', ')}])`;
}

interface TemplatePart {
  readonly expression: boolean;
  readonly text: string;
}

/** Splits a template into unescaped literal texts and the expressions between them. */
function templateParts(text: string): readonly TemplatePart[] {
  const parts: TemplatePart[] = [];
  let literal = '';
  let index = 0;
  while (index < text.length) {
    if (text.startsWith('$${', index) || text.startsWith('%%{', index)) {
      literal += text.slice(index + 1, index + 3);
      index += 3;
    } else if (text.startsWith('${', index)) {
      if (literal !== '') parts.push({ expression: false, text: literal });
      literal = '';
      const end = endOfExpression(text, index + 2);
      parts.push({ expression: true, text: text.slice(index + 2, end) });
      index = end + 1;
    } else {
      literal += text[index];
      index += 1;
    }
  }
  if (literal !== '') parts.push({ expression: false, text: literal });
  return parts;
}

/** Position of the brace that closes an interpolation. Braces inside strings do not count. */
function endOfExpression(text: string, start: number): number {
  let depth = 0;
  let inString = false;
  for (let index = start; index < text.length; index += 1) {
    const letter = text[index];
    if (inString) {
      if (letter === '\\') index += 1;
      else if (letter === '"') inString = false;
    } else if (letter === '"') inString = true;
    else if (letter === '{') depth += 1;
    else if (letter === '}') {
      if (depth === 0) return index;
      depth -= 1;
    }
  }
  throw new Error(`An interpolation does not end: "${text.slice(start - 2)}"`);
}

/**
 * Quotes a string for HCL, which lacks some of JSON's escapes. `${` and `%{` are escaped so that no template begins.
 */
function quoted(text: string): string {
  return JSON.stringify(text)
    .replaceAll('\\b', '\\u0008')
    .replaceAll('\\f', '\\u000c')
    .replaceAll('${', '\\u0024{')
    .replaceAll('%{', '\\u0025{');
}
