import { readFileSync } from 'node:fs';
import path from 'node:path';
import ts from 'typescript';

type Documented = ts.InterfaceDeclaration | ts.ClassDeclaration | ts.FunctionDeclaration;

/** The page on all that `import … from 'quorate'` gives, made of the declarations and docstrings behind `index`. */
export function constructsPage(index: string): string {
  const found = exportsOf(index).toSorted((a, b) => rank(a) - rank(b) || (nameOf(a) < nameOf(b) ? -1 : 1));
  return [
    '# Constructs',
    '',
    'Everything that a stack imports from `quorate`. [Getting started](../getting-started.md) has a complete stack.',
    '',
    'A name with `?` is optional, and has no default unless one is given. Changing a property that is marked *replaces*',
    'replaces the machines or nodes that it applies to; *restarts* means that the nodes restart, one at a time.',
    '',
    ...found.flatMap((declaration) => section(declaration, found)),
  ]
    .join('\n')
    .replace(/\n+$/, '\n');
}

/** The construct and its options come first. */
const FIRST = ['HaClusterProps', 'HaCluster'];
const rank = (declaration: Documented) => -FIRST.indexOf(nameOf(declaration));

/** The declarations that a module exports; what it hands on from other modules of ours is looked up there. */
function exportsOf(file: string, wanted?: ReadonlySet<string>): Documented[] {
  const source = ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest, true);
  return source.statements.flatMap((statement) => {
    if (isDocumented(statement)) return wanted?.has(nameOf(statement)) ? [statement] : [];
    if (!ts.isExportDeclaration(statement) || !statement.exportClause || !statement.moduleSpecifier) return [];
    if (!ts.isNamedExports(statement.exportClause) || !ts.isStringLiteral(statement.moduleSpecifier)) return [];
    const names = statement.exportClause.elements
      .map(({ name }) => name.text)
      .filter((name) => wanted?.has(name) ?? true);
    const from = path.join(path.dirname(file), statement.moduleSpecifier.text.replace(/\.js$/, '.ts'));
    return names.length === 0 ? [] : exportsOf(from, new Set(names));
  });
}

const isDocumented = (node: ts.Node): node is Documented =>
  ts.isInterfaceDeclaration(node) || ts.isClassDeclaration(node) || ts.isFunctionDeclaration(node);

const nameOf = ({ name }: { readonly name?: ts.Node }) => name?.getText() ?? '';
const inOneLine = (text: string) => text.replaceAll(/\s+/g, ' ').trim();

/** Descriptions that only repeat the name of their type. */
const BOILERPLATE = /^(Properties|Further settings) of [^.]+\.\s*/;

/** Sentences that the page explains once, by the mark that stands for them. */
const EFFECTS = {
  replaces: / A change replaces (the machines|the nodes?|them)\./,
  restarts: / A change restarts the nodes, one at a time\./,
};

function section(declaration: Documented, all: readonly Documented[]): string[] {
  const members = ts.isFunctionDeclaration(declaration)
    ? []
    : ts.isInterfaceDeclaration(declaration)
      ? propertiesOf(declaration).map((node) => property(node, all))
      : declaration.members.filter(isPublic).map(member);
  const description = textOf(declaration).replace(BOILERPLATE, '');
  const example = ts.getJSDocTags(declaration).find(({ tagName }) => tagName.text === 'example');
  return [
    `## ${nameOf(declaration)}`,
    '',
    ...(description ? [description, ''] : []),
    ...(example ? ['```ts', `${ts.getTextOfJSDocComment(example.comment)}`.trim(), '```', ''] : []),
    ...members,
    ...(members.length > 0 ? [''] : []),
  ];
}

type Member = ts.MethodDeclaration | ts.PropertyDeclaration | ts.GetAccessorDeclaration;

const isPublic = (node: ts.ClassElement): node is Member =>
  (ts.isMethodDeclaration(node) || ts.isPropertyDeclaration(node) || ts.isGetAccessor(node)) &&
  !ts.isPrivateIdentifier(node.name) &&
  textOf(node) !== '' &&
  !(ts.getCombinedModifierFlags(node) & (ts.ModifierFlags.Private | ts.ModifierFlags.Protected)) &&
  ts.getJSDocTags(node).every(({ tagName }) => tagName.text !== 'internal');

function member(node: Member): string {
  const owner =
    ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Static ? nameOf(node.parent as ts.ClassDeclaration) : '';
  const takes = ts.isMethodDeclaration(node) ? `(${node.parameters.map(parameter).join(', ')})` : '';
  return `- \`${owner}.${nameOf(node)}${takes}\` ${textOf(node)}`;
}

function parameter({ name, type, questionToken, initializer }: ts.ParameterDeclaration): string {
  const said = ts.isIdentifier(name) ? name.text : inOneLine(type?.getText() ?? 'options');
  return questionToken || initializer ? `${said}?` : said;
}

const propertiesOf = (declaration: Documented) =>
  ts.isInterfaceDeclaration(declaration) ? declaration.members.filter(ts.isPropertySignature) : [];

function property(node: ts.PropertySignature, all: readonly Documented[]): string {
  const type = inOneLine(node.type?.getText() ?? '')
    .replace(/^Readonly<(.*)>$/, '$1')
    .replaceAll(/readonly | \| undefined$/g, '');
  const text = textOf(node);
  const effect = Object.entries(EFFECTS).find(([, sentence]) => sentence.test(text));
  const head = `- \`${nameOf(node)}${node.questionToken ? '?' : ''}\` (\`${type}\`${effect ? `, *${effect[0]}*` : ''})`;
  const description = referenceTo(node, all) ?? (effect ? text.replace(effect[1], '') : text);
  return [head, description, defaultOf(node)].filter(Boolean).join(' ');
}

/** Shorter descriptions are easier to read again than to look up. */
const LONG = 80;

/** A link to an earlier type that has this property with the same long description. */
function referenceTo(node: ts.PropertySignature, all: readonly Documented[]): string | undefined {
  const text = textOf(node);
  const isSame = (other: ts.PropertySignature) => nameOf(other) === nameOf(node) && textOf(other) === text;
  const first = all.find((declaration) => propertiesOf(declaration).some(isSame));
  if (text.length < LONG || !first || first === node.parent) return undefined;
  return `As in [${nameOf(first)}](#${nameOf(first).toLowerCase()}).`;
}

function defaultOf(node: ts.PropertySignature): string {
  const tag = ts.getJSDocTags(node).find(({ tagName }) => tagName.text === 'default');
  const value = inOneLine(ts.getTextOfJSDocComment(tag?.comment) ?? 'none');
  return /^(none|nothing|nowhere)$/.test(value) ? '' : `Default: ${value}.`;
}

/** The description of a docstring, in one line, with links as code. */
function textOf(node: ts.Node): string {
  const comments = ts.getJSDocCommentsAndTags(node).filter(ts.isJSDoc);
  return inOneLine(comments.map(({ comment }) => ts.getTextOfJSDocComment(comment) ?? '').join(' ')).replaceAll(
    /\{@link ([^}]+)\}/g,
    '`$1`',
  );
}
