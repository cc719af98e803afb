import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { decodeText } from '../../lib/index.js';
import { withUnixLineEnds } from '../../schema/index.js';
import { TEMPLATE } from './aws/stack.js';
import { prodStack } from './prod-stack.js';

export const PROD_STACK = 'stacks/prod.ts';

/** Whether the project has a stack `prod` that must be kept. The unedited template of a plain `init` cannot be deployed. */
export function hasOwnProdStack(dir: string): boolean {
  const path = join(dir, PROD_STACK);
  if (!existsSync(path)) return false;
  const text = withUnixLineEnds(decodeText(readFileSync(path)));
  const [, name, version = ''] = /engine: Engine\.(\w+)\('([^']+)'\)/.exec(text) ?? [];
  return (name !== 'openbao' && name !== 'vault') || text !== prodStack({ name, version }, TEMPLATE);
}
