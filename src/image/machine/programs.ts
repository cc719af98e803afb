import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheDirectory, sha256Of } from '../../lib/index.js';
import type { Architecture, ImageInputs, ImageManifest } from '../../schema/index.js';
import { type AcquiredEngine, filesOf, pluginsIn } from '../process/bake.js';
import { NODE_RUNTIME, type NodeProgram, nodePath } from './node-runtime.js';
import type { ProgramFile } from './provision.js';

/** The programs of a machine, as files on this host. The manifest for the machine itself is written to `dir`. */
export async function programsOf(
  manifest: ImageManifest,
  sources: {
    readonly dir: string;
    readonly assets: string;
    readonly inputs: ImageInputs;
    readonly node: NodeProgram;
    readonly engine: AcquiredEngine;
  },
): Promise<ProgramFile[]> {
  const { dir, assets, inputs, node, engine } = sources;
  const inner = { ...manifest, files: inputs.agent };
  const own = join(dir, 'inner.json');
  await writeFile(own, `${JSON.stringify(inner, null, 2)}\n`);
  const template = 'templates/engine.hcl.hbs';
  return [
    { file: 'bin/node', from: node.path, sha256: node.sha256, mode: 0o755 },
    { file: manifest.engine.file, from: engine.path, sha256: engine.sha256, mode: 0o755 },
    ...filesOf(pluginsIn(engine)).map(({ file, from, sha256 }) => ({ file, from, sha256, mode: 0o755 })),
    ...Object.entries(inputs.agent).map(([file, sha256]) => ({ file, from: join(assets, file), sha256, mode: 0o644 })),
    { file: template, from: join(assets, template), sha256: inputs.templates[template] ?? '', mode: 0o644 },
    { file: 'manifest.json', from: own, sha256: await sha256Of(own), mode: 0o644 },
  ];
}

/** The programs of an image, as a server gets them. */
export async function programsIn({
  dir,
  manifest,
  architecture,
  signal,
}: {
  readonly dir: string;
  readonly manifest: ImageManifest;
  readonly architecture: Architecture;
  readonly signal: AbortSignal;
}): Promise<ProgramFile[]> {
  const own = Object.entries(manifest.files).filter(([file]) => !file.startsWith('templates/machine/'));
  return [
    await runtimeFor(architecture, signal),
    ...own.map(([file, sum]) => {
      const mode = /^(engine|plugins)\//.test(file) ? 0o755 : 0o644;
      return { file, from: join(dir, file), sha256: sum, mode };
    }),
  ];
}

/** Node.js as a server gets it, which verifies the pinned checksum. */
export async function runtimeFor(architecture: Architecture, signal: AbortSignal): Promise<ProgramFile> {
  const from = await nodePath(join(cacheDirectory(), 'node'), signal, architecture);
  return { file: 'bin/node', from, sha256: NODE_RUNTIME[architecture].program, mode: 0o755 };
}
