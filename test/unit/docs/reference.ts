import type { Attribute, AttributeType, ObjectMember, ResourceSchema } from '../../../src/schema/resources/index.js';

const NAMES = { string: 'String', number: 'Number', bool: 'Boolean' } as const;
const ANY_OF = new Intl.ListFormat('en-GB', { type: 'disjunction' });

/** Attributes whose members are listed under another attribute. */
const SAME_MEMBERS: Readonly<Record<string, string>> = {
  'quorate_cluster.former_seal': '`seal`',
  'quorate_preflight.site': '[that site](quorate_operator.md)',
  'quorate_storage_lock.site': '[that site](quorate_operator.md)',
};

/** A page on a resource, as registries of providers show it. */
export function resourcePage(schema: ResourceSchema, example: string): string {
  const { type, description, attributes, shapes } = schema;
  const entries = Object.entries(attributes).toSorted(([a], [b]) => (a < b ? -1 : 1));
  const section = (title: string, kinds: readonly string[]) => {
    const found = entries.filter(([, { kind }]) => kinds.includes(kind));
    const lines = found.flatMap(([name, attribute]) => {
      const shape = shapes[name] as AttributeType;
      const line = attributeLine(name, attribute, shape);
      const original = SAME_MEMBERS[`${type}.${name}`];
      return original ? [`${line} Its members are those of ${original}.`] : [line, ...memberLines(shape, '  ')];
    });
    return found.length === 0 ? [] : [`## ${title}`, '', ...lines, ''];
  };
  const replacing = entries.filter(([, { requiresReplace }]) => requiresReplace).map(([name]) => `\`${name}\``);
  return [
    `# ${type}`,
    '',
    description,
    '',
    '```hcl',
    example,
    '```',
    '',
    ...(replacing.length > 0 ? [`Changing ${ANY_OF.format(replacing)} forces a replacement.`, ''] : []),
    ...section('Required', ['required']),
    ...section('Optional', ['optional', 'defaulted']),
    ...section('Read-only', ['computed']),
  ]
    .join('\n')
    .replace(/\n+$/, '\n');
}

function attributeLine(name: string, { description, default: value }: Attribute, shape: AttributeType) {
  if (description === '') throw new Error(`${name} has no description`);
  const absent =
    value === undefined || /^sha256:f+$/.test(String(value)) ? '' : ` Default: \`${JSON.stringify(value)}\`.`;
  return `- \`${name}\` (${typeName(shape)}) ${description}${absent}`;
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

/** A nested list of an object's members. Those of the same type and default share a line. */
function memberLines(shape: AttributeType, indent: string): string[] {
  const groups = new Map<string, string[]>();
  for (const [name, { type, optional, absent }] of Object.entries(membersOf(shape) ?? {})) {
    const presence = optional ? 'optional' : 'required';
    const detail = absent === null || absent === undefined ? presence : `default \`${JSON.stringify(absent)}\``;
    const text = [`(${typeName(type)}, ${detail})`, ...memberLines(type, `${indent}  `)].join('\n');
    groups.set(text, [...(groups.get(text) ?? []), `\`${name}\``]);
  }
  return Array.from(groups, ([text, names]) => `${indent}- ${names.join(', ')} ${text}`);
}
