import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { assetsDir } from '../image/index.js';

const marked = z.object({ locals: z.object({ quorate_shared_state: z.string() }) });

/**
 * The words to put before a Terraform command in a stack's directory: `quorate store exec` if the stack has a shared
 * state, else none. That process lasts as long as Terraform does, so the state is saved even if this one dies.
 */
export function stateWrapper(dir: string): readonly string[] {
  const name = sharedStateIn(dir);
  if (name === undefined) return [];
  return [process.execPath, join(assetsDir(), '..', 'quorate', 'main.mjs'), 'store', 'exec', name, '--'];
}

function sharedStateIn(dir: string): string | undefined {
  try {
    return marked.parse(JSON.parse(readFileSync(join(dir, 'cdk.tf.json'), 'utf8'))).locals.quorate_shared_state;
  } catch {
    return undefined;
  }
}

/** The error of `quorate store exec` at the end of Terraform's output. Terraform itself knows only an HTTP status. */
export function stateErrorIn(output: string): string | null {
  return /(?:^|\n)(QRT-[A-Z-]+: .*(?:\n.+)*)\s*$/.exec(output)?.[1] ?? null;
}
