// Names of the plugins that the OpenBao project releases. Source: Makefile and release workflow of openbao/openbao-plugins.

import * as z from 'zod';
import type { Architecture } from '../../../schema/index.js';
import { onMirror } from '../sources/http.js';

/** A release of a plugin, for example `kms-aws` in version `v0.1.1`. */
export const pluginRelease = z.object({
  name: z.string().regex(/^(auth|secrets|database|kms)-[a-z0-9][a-z0-9-]*$/, 'a plugin is named like kms-aws'),
  version: z.string().regex(/^v\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$/, 'a version is written like v1.2.3'),
});
export type PluginRelease = z.infer<typeof pluginRelease>;

/** Where people see which plugins and versions exist. */
export const PLUGIN_RELEASES = 'https://github.com/openbao/openbao-plugins/releases';
const TARGETS: Readonly<Record<Architecture, string>> = { amd64: 'linux_amd64_v1', arm64: 'linux_arm64_v8' };

/** Prefix of the `file` of an image's plugin that comes from the lock instead of the project. */
const RELEASED = 'release:';

/** The release as text, for example `kms-aws@v0.1.1`. */
export const pluginName = ({ name, version }: PluginRelease): string => `${name}@${version}`;

/** Parses text such as `kms-aws@v0.1.1`, with or without the `v`; null for anything else. */
export function parsePlugin(text: string): PluginRelease | null {
  const [, name, version] = /^([^@]+)@v?([^@]+)$/.exec(text) ?? [];
  return pluginRelease.safeParse({ name, version: `v${version}` }).data ?? null;
}

/** The `file` with which an image declares a released plugin. */
export const releasedFile = (release: PluginRelease): string => `${RELEASED}${pluginName(release)}`;

/** The release behind such a `file`; null for a file of the project. */
export const releaseOfFile = (file: string): PluginRelease | null =>
  file.startsWith(RELEASED) ? parsePlugin(file.slice(RELEASED.length)) : null;

/** Name of the binary in the archive. The archive's name adds `.tar.gz`. */
export const pluginProgram = ({ name }: PluginRelease, architecture: Architecture): string =>
  `openbao-plugin-${name}_${TARGETS[architecture]}`;

/** URL of a release's files. A mirror has them below `openbao-plugins/`. */
export function pluginUrl({ name, version }: PluginRelease, mirror: string | undefined): string {
  const site = onMirror(mirror, 'openbao-plugins') ?? `${PLUGIN_RELEASES}/download`;
  return `${site}/${name}-${version}`;
}
