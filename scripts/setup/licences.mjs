// Collects the licences of the libraries in our bundles, which have to be shipped with them.
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

const PACKAGE = /^(?:[\w-]+:)?(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//;
const LICENCE = /^(licen[cs]e|copying|notice)/i;

/** One text with the name, version and licence of every package that bundles were made of. */
export function licencesOf(metafiles, root) {
  const inputs = metafiles.flatMap(({ inputs }) => Object.keys(inputs));
  const dirs = new Set(inputs.flatMap((input) => PACKAGE.exec(input)?.[1] ?? []));
  const texts = new Map([...dirs].map((dir) => licenceIn(resolve(root, dir))));
  const sorted = [...texts].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return sorted.map(([name, text]) => `${'='.repeat(80)}\n${name}\n\n${text.trim()}\n`).join('\n');
}

function licenceIn(dir) {
  const { name, version, license, author } = JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8'));
  const files = readdirSync(dir).filter((file) => LICENCE.test(file));
  const texts = files.map((file) => readFileSync(join(dir, file), 'utf8'));
  const by = typeof author === 'object' ? author?.name : author;
  return [
    license ? `${name} ${version} (${license})` : `${name} ${version}`,
    texts.join('\n\n') || `Licence ${license}, by ${by ?? 'its authors'}.`,
  ];
}
