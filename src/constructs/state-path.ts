// Stacks name their local state `../../../.quorate/…`. That is in the project only while `output` is one directory deep.
import { statSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { Annotations, App, Aspects, LocalBackend, type TerraformStack } from 'cdktf';
import type { IConstruct } from 'constructs';
import * as z from 'zod';
import { forgetBackend } from './synthesis.js';

const TO_PROJECT = '../../../';
const local = z.object({ terraform: z.object({ backend: z.object({ local: z.object({ path: z.string() }) }) }) });

/** The path of a local backend; undefined for any other construct. */
export function localStatePath(node: IConstruct): string | undefined {
  if (!(node instanceof LocalBackend)) return undefined;
  return local.safeParse(node.toTerraform()).data?.terraform.backend.local.path;
}

/** Corrects the path of the stack's local backend, as {@link inProject} does. */
export function keepStateInProject(stack: TerraformStack): void {
  Aspects.of(stack).add({
    visit: (node) => {
      const path = localStatePath(node);
      const corrected = path && inProject(stack, path);
      if (corrected !== path && node instanceof LocalBackend) node.addOverride('path', corrected);
    },
  });
}

/** The path that leads into the project's `.quorate`. A state that already exists in a build directory stays in use. */
export function inProject(stack: TerraformStack, path: string): string {
  // Without cdktf or quorate, the working directory need not be the project.
  if (process.env['CDKTF_OUTDIR'] === undefined || !path.startsWith(`${TO_PROJECT}.quorate/`)) return path;
  const dir = resolve(App.of(stack).outdir, 'stacks', stack.node.id);
  const [written, meant] = [resolve(dir, path), resolve(path.slice(TO_PROJECT.length))];
  if (written === meant) return path;
  if (statSync(written, { throwIfNoEntry: false })?.size) {
    Annotations.of(stack).addWarning(
      `Terraform's state is in a build directory, where a clean build deletes it. While no deploy runs, move ${relative('.', written)} to ${relative('.', meant)}`,
    );
    return path;
  }
  // Otherwise Terraform would refuse the changed backend.
  forgetBackend(dir, ({ config }) => config?.['path'] === path);
  return relative(dir, meant);
}
