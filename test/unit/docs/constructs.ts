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
    ...found.flatMap(section),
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

function section(declaration: Documented): string[] {
  const members = ts.isFunctionDeclaration(declaration)
    ? []
    : ts.isInterfaceDeclaration(declaration)
      ? declaration.members.filter(ts.isPropertySignature).map(property)
      : declaration.members.filter(isPublic).map(member);
  const example = ts.getJSDocTags(declaration).find(({ tagName }) => tagName.text === 'example');
  return [
    `## ${nameOf(declaration)}`,
    '',
    textOf(declaration),
    '',
    ...(example ? ['```ts', `${ts.getTextOfJSDocComment(example.comment)}`.trim(), '```', ''] : []),
    ...members,
    ...(members.length > 0 ? [''] : []),
  ];
}

const isPublic = (node: ts.ClassElement): node is ts.MethodDeclaration | ts.PropertyDeclaration =>
  (ts.isMethodDeclaration(node) || ts.isPropertyDeclaration(node)) &&
  !ts.isPrivateIdentifier(node.name) &&
  textOf(node) !== '' &&
  !(ts.getCombinedModifierFlags(node) & (ts.ModifierFlags.Private | ts.ModifierFlags.Protected)) &&
  ts.getJSDocTags(node).every(({ tagName }) => tagName.text !== 'internal');

function member(node: ts.MethodDeclaration | ts.PropertyDeclaration): string {
  const owner =
    ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Static ? nameOf(node.parent as ts.ClassDeclaration) : '';
  const takes = ts.isMethodDeclaration(node) ? `(${node.parameters.map(parameter).join(', ')})` : '';
  return `- \`${owner}.${nameOf(node)}${takes}\` ${textOf(node)}`;
}

function parameter({ name, type, questionToken, initializer }: ts.ParameterDeclaration): string {
  const said = ts.isIdentifier(name) ? name.text : inOneLine(type?.getText() ?? 'options');
  return questionToken || initializer ? `${said}?` : said;
}

function property(node: ts.PropertySignature): string {
  const absent = ts.getJSDocTags(node).find(({ tagName }) => tagName.text === 'default');
  const type = inOneLine(node.type?.getText() ?? '').replace(/^Readonly<(.*)>$/, '$1');
  const kind = node.questionToken ? `\`${type}\`, optional` : `\`${type}\``;
  const otherwise = absent ? ` Default: ${inOneLine(`${ts.getTextOfJSDocComment(absent.comment)}`)}.` : '';
  return `- \`${nameOf(node)}\` (${kind})${textOf(node) ? ` ${textOf(node)}` : ''}${otherwise}`;
}

/** The description of a docstring, in one line, with links as code. */
function textOf(node: ts.Node): string {
  const comments = ts.getJSDocCommentsAndTags(node).filter(ts.isJSDoc);
  return inOneLine(comments.map(({ comment }) => ts.getTextOfJSDocComment(comment) ?? '').join(' ')).replaceAll(
    /\{@link ([^}]+)\}/g,
    '`$1`',
  );
}
