import path from 'node:path';
import { Lab } from '../labs/lab.js';

const KEYS = path.resolve('test/support/custody/pgp/fixtures');

/** Like an operator's own computer, where the store is permanent. */
const VARIABLES = { CI: '' };

/** A checkout with the stack `prod` under a name of its own, and two share holders. */
export function prodLab(label: string, environment?: string): { readonly lab: Lab; readonly stack: string } {
  const lab = Lab.create({ label, ...(environment && { environment }), main: prodStack, variables: VARIABLES });
  return { lab, stack: path.join(lab.dir, 'cdktf.out/stacks', lab.environment) };
}

function prodStack(environment: string): string {
  return `
    import { readFileSync } from 'node:fs';
    import { App } from 'cdktf';
    import { ProdStack } from './prod.js';
    const app = new App();
    const names = ['gnupg-curve25519', 'gnupg-rsa2048'];
    new ProdStack(app, '${environment}', names.map((name) => readFileSync('${KEYS}/' + name + '.asc', 'utf8')));
    app.synth();
  `;
}
