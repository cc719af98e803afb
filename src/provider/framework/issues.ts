import type * as z from 'zod';
import type { Attribute, AttributeType } from '../../schema/resources/index.js';
import { type Diagnostic, formatPath, isUnknown, type PathStep } from '../protocol/index.js';
import { diagnostic } from './failure.js';

/** What is wrong with one attribute's value; unknown parts are not checked. */
export function issuesOf(
  name: string,
  attribute: Attribute,
  shape: AttributeType,
  value: unknown,
): readonly Diagnostic[] {
  const result = attribute.type.safeParse(value);
  if (result.success) return [];
  return result.error.issues
    .filter((issue) => !touchesUnknown(value, issue.path))
    .map((issue) => {
      const steps = pathSteps([name, ...issue.path], { [name]: shape });
      const where = formatPath(steps);
      const detail = [
        `Expected: ${expectation(issue)}`,
        `Received: ${show(valueAt(value, issue.path))}`,
        `Fix: ${attribute.fix ?? `give \`${where}\` such a value in the configuration.`}`,
      ].join('\n');
      return diagnostic('ERROR', `${where} is not valid`, detail, steps);
    });
}

function touchesUnknown(value: unknown, path: readonly PropertyKey[]): boolean {
  return path.some((_, depth) => isUnknown(valueAt(value, path.slice(0, depth)))) || isUnknown(valueAt(value, path));
}

function valueAt(value: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce<unknown>(
    (inner, key) => (typeof inner === 'object' && inner !== null ? Reflect.get(inner, key) : undefined),
    value,
  );
}

/** What was expected: zod's own messages have a standard opening before it, ours consist of it. */
function expectation(issue: z.core.$ZodIssue): string {
  if (issue.code === 'invalid_type') return issue.expected;
  return issue.message.replace(/^(Invalid|Too).*?expected /, '');
}

function show(value: unknown): string {
  const text = value === undefined ? 'nothing' : JSON.stringify(value, (_, inner) => (isUnknown(inner) ? '…' : inner));
  return text.length > 120 ? `${text.slice(0, 120)}…` : text;
}

/** Turns a path of plain names, keys and indexes into Terraform's steps, which distinguish members from map keys. */
export function pathSteps(
  at: readonly PropertyKey[],
  shapes: Readonly<Record<string, AttributeType>>,
): readonly PathStep[] {
  const [name, ...rest] = at;
  if (name === undefined) return [];
  const steps: PathStep[] = [{ attribute_name: String(name) }];
  let shape = shapes[String(name)];
  for (const part of rest) {
    if (shape?.kind === 'object') {
      steps.push({ attribute_name: String(part) });
      shape = shape.members[String(part)]?.type;
    } else if (shape?.kind === 'map' || shape?.kind === 'list') {
      steps.push(shape.kind === 'map' ? { element_key_string: String(part) } : { element_key_int: Number(part) });
      shape = shape.element;
    }
  }
  return steps;
}
