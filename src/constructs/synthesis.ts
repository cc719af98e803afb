import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type ISynthesisSession, TerraformStack } from 'cdktf';
import type { Construct } from 'constructs';
import * as z from 'zod';

/** cdktf's hook for constructs that write files during synthesis; `cdktn` has the same. */
const CUSTOM_SYNTHESIS = Symbol.for('cdktf/customSynthesis');

/** Calls `write` during synthesis, with the output directory of the construct's stack. */
export function onSynthesis(construct: Construct, write: (dir: string) => void): void {
  const onSynthesize = ({ manifest, outdir }: ISynthesisSession) =>
    write(join(outdir, manifest.forStack(TerraformStack.of(construct)).workingDirectory));
  Object.defineProperty(construct, CUSTOM_SYNTHESIS, { value: { onSynthesize } });
}

const backend = z.object({ type: z.string().optional(), config: z.record(z.string(), z.unknown()).nullish() });

/** Deletes Terraform's record of the backend that it used last in a stack's output directory, if that is outdated. */
export function forgetBackend(dir: string, isOutdated: (last: z.infer<typeof backend>) => boolean): void {
  const file = join(dir, '.terraform', 'terraform.tfstate');
  if (!existsSync(file)) return;
  const record = z.object({ backend }).safeParse(JSON.parse(readFileSync(file, 'utf8')));
  if (isOutdated(record.data?.backend ?? {})) rmSync(file);
}
