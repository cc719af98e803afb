import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { link } from '../custody/chain.js';

/** Writes a certificate of 90 days for this name that ends in ten: `leaf.pem`, `leaf.key`, and its CA `root.pem`. */
export async function agedCertificate(dir: string, name: string): Promise<void> {
  const root = await link('Root');
  const leaf = await link(name, { by: root, days: [-80, 10] });
  writeFileSync(path.join(dir, 'root.pem'), root.pem);
  writeFileSync(path.join(dir, 'leaf.pem'), leaf.pem);
  writeFileSync(path.join(dir, 'leaf.key'), leaf.key, { mode: 0o600 });
}
