// Describes the libraries in our bundles: their licences, which have to be shipped with them, and an SBOM for scanners.
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

const PACKAGE = /^(?:[\w-]+:)?(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//;
const LICENCE = /^(licen[cs]e|copying|notice)/i;

/** One text with the name, version and licence of every package that bundles were made of. */
export function licencesOf(metafiles, root) {
  const texts = librariesIn(metafiles, root).map((library) => {
    const { name, version, license } = library;
    return `${'='.repeat(80)}\n${name} ${version}${license ? ` (${license})` : ''}\n\n${licenceOf(library).trim()}\n`;
  });
  return texts.join('\n');
}

/** The same packages as CycloneDX 1.6 (JSON). It has no time and no path, so every build gives the same text. */
export function sbomOf(application, metafiles, root) {
  const components = librariesIn(metafiles, root).map(({ name, version }) => {
    const purl = `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`;
    return { type: 'library', 'bom-ref': purl, name, version, purl };
  });
  const metadata = { component: { type: 'application', name: application } };
  return `${JSON.stringify({ bomFormat: 'CycloneDX', specVersion: '1.6', version: 1, metadata, components }, null, 2)}\n`;
}

/** The manifest and directory of each package, once per version. */
function librariesIn(metafiles, root) {
  const inputs = metafiles.flatMap(({ inputs }) => Object.keys(inputs));
  const libraries = new Map();
  for (const path of new Set(inputs.flatMap((input) => PACKAGE.exec(input)?.[1] ?? []))) {
    const dir = resolve(root, path);
    const manifest = JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8'));
    libraries.set(`${manifest.name} ${manifest.version}`, { ...manifest, dir });
  }
  return [...libraries.keys()].sort().map((key) => libraries.get(key));
}

function licenceOf({ dir, license, author }) {
  const files = readdirSync(dir).filter((file) => LICENCE.test(file));
  const texts = files.map((file) => readFileSync(join(dir, file), 'utf8'));
  const by = typeof author === 'object' ? author?.name : author;
  return texts.join('\n\n') || `Licence ${license}, by ${by ?? 'its authors'}.`;
}
