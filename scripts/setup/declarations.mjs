// Writes the types of the library: what users of `quorate` see of its constructs, without internals.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

/** Packages that a project has installed beside the library. */
const KNOWN = ['cdktf', 'constructs'];
const SPECIFIER = /(?<=\b(?:from|import\() ?['"])[^'"]+(?=['"])/g;

/**
 * Writes one file for each source that the entry's types need. Every declaration is made from its own source alone,
 * which is fast but needs explicit types. What is marked `@internal` is left out.
 *
 * @param {string} entry absolute path of a source, in the directory that the others are in or below
 * @param {string} directory where the declarations go
 * @throws Error when a type is not explicit, or would need a package that projects do not have
 */
export async function writeDeclarations(entry, dir) {
  const { default: ts } = await import('typescript');
  const root = dirname(entry);
  const sources = new Set([entry]);
  // A set can grow while it is walked.
  for (const source of sources) {
    const { outputText, diagnostics = [] } = ts.transpileDeclaration(readFileSync(source, 'utf8'), {
      fileName: source,
      reportDiagnostics: true,
      compilerOptions: {
        target: ts.ScriptTarget.ES2022,
        strict: true,
        isolatedDeclarations: true,
        stripInternal: true,
      },
    });
    const name = relative(root, source);
    const [wrong] = diagnostics;
    if (wrong) throw new Error(`${name}: ${ts.flattenDiagnosticMessageText(wrong.messageText, '\n')}`);
    const text = outputText.replace(SPECIFIER, (specifier) => {
      if (specifier.startsWith('.')) {
        sources.add(join(dirname(source), specifier.replace(/\.js$/, '.ts')));
        return specifier.replace(/\.js$/, '.cjs');
      }
      if (KNOWN.includes(specifier)) return specifier;
      throw new Error(`${name}: its public types need ${specifier}, which projects do not have; mark them @internal`);
    });
    const file = join(dir, name.replace(/\.ts$/, '.d.cts'));
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
}
