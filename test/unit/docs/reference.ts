import type { Attribute, AttributeType, ObjectMember, ResourceSchema } from '../../../src/schema/resources/index.js';

const NAMES = { string: 'String', number: 'Number', bool: 'Boolean' } as const;

/** A page on a resource, as registries of providers show it. */
export function resourcePage(schema: ResourceSchema, example: string): string {
  const { type, description, attributes, shapes } = schema;
  const entries = Object.entries(attributes).toSorted(([a], [b]) => (a < b ? -1 : 1));
  const section = (title: string, kinds: readonly string[]) => {
    const found = entries.filter(([, { kind }]) => kinds.includes(kind));
    const lines = found.map(([name, attribute]) => attributeLine(name, attribute, shapes[name] as AttributeType));
    return found.length === 0 ? [] : [`### ${title}`, '', ...lines, ''];
  };
  const nested = entries.flatMap(([name]) => nestedSections(name, shapes[name] as AttributeType));
  return [
    `# ${type}`,
    '',
    description,
    '',
    '## Example',
    '',
    '```hcl',
    example,
    '```',
    '',
    '## Schema',
    '',
    ...section('Required', ['required']),
    ...section('Optional', ['optional', 'defaulted']),
    ...section('Read-only', ['computed']),
    ...nested,
  ]
    .join('\n')
    .replace(/\n+$/, '\n');
}

function attributeLine(
  name: string,
  { description, requiresReplace, default: value }: Attribute,
  shape: AttributeType,
) {
  if (description === '') throw new Error(`${name} has no description`);
  const replaces = requiresReplace ? ' Changing it forces a replacement.' : '';
  const absent =
    value === undefined || /^sha256:f+$/.test(String(value)) ? '' : ` Default: \`${JSON.stringify(value)}\`.`;
  return `- \`${name}\` (${typeName(shape)}) ${description}${replaces}${absent}${seeBelow(name, shape)}`;
}

function typeName(shape: AttributeType): string {
  if (shape.kind === 'list') return `List of ${typeName(shape.element)}`;
  if (shape.kind === 'map') return `Map of ${typeName(shape.element)}`;
  return shape.kind === 'object' ? 'Object' : NAMES[shape.kind];
}

function membersOf(shape: AttributeType): Readonly<Record<string, ObjectMember>> | null {
  if (shape.kind === 'list' || shape.kind === 'map') return membersOf(shape.element);
  return shape.kind === 'object' ? shape.members : null;
}

const seeBelow = (path: string, shape: AttributeType) =>
  membersOf(shape) ? ` See [below](#members-of-${path.replaceAll(/[^a-z0-9_]/g, '')}).` : '';

function nestedSections(path: string, shape: AttributeType): string[] {
  const members = Object.entries(membersOf(shape) ?? {});
  if (members.length === 0) return [];
  const lines = members.map(([name, { type, optional, absent }]) => {
    const value = absent === null || absent === undefined ? '' : `, default \`${JSON.stringify(absent)}\``;
    return `- \`${name}\` (${typeName(type)}, ${optional ? 'optional' : 'required'}${value})${seeBelow(`${path}.${name}`, type)}`;
  });
  const deeper = members.flatMap(([name, { type }]) => nestedSections(`${path}.${name}`, type));
  return [`### Members of ${path}`, '', ...lines, '', ...deeper];
}
