// What every deploy needs of the local host.
import { statfs } from 'node:fs/promises';
import { enginePlatform, listEngines } from '../../../../engine/index.js';
import { identityOf, runtimeDirectory } from '../../../../lib/index.js';
import { isSupported } from '../../../../schema/index.js';
import type { Check } from '../../check.js';
import { type Finding, ok, WORKSTATION } from '../../finding.js';
import { outputOf } from '../../project.js';
import { failure, installSupported, unsupported, warning } from './problems.js';

/** Engines exist for this host, and its processes can be identified. */
export const platform: Check<'project'> = {
  name: 'platform',
  observes: 'project',
  async run() {
    const name = enginePlatform();
    await identityOf();
    return [ok(name)];
  },
};

/** Quorate runs on Node.js 20 and newer, also where upstream support has ended. */
export const nodeJs: Check<'project'> = {
  name: 'node',
  observes: 'project',
  run: () => [judgeNode(process.versions.node, Date.now())],
};

const OLDEST = 20;

/** @param now milliseconds since 1970 */
export function judgeNode(version: string, now: number): Finding {
  const fix = installSupported('Node.js', now);
  if (Number.parseInt(version, 10) < OLDEST)
    return failure(`Node.js ${OLDEST} or newer is needed, this is ${version}`, fix);
  return isSupported('Node.js', version, now) ? ok(`Node.js ${version}`) : unsupported('Node.js', version, fix);
}

/** Images and nodes are stored in the project's directory. */
export const disk: Check<'project'> = {
  name: 'disk',
  observes: 'project',
  async run({ project }) {
    const { bavail, bsize } = await statfs(project);
    return [judgeDisk(project, (bavail * bsize) / 1e9)];
  },
};

/** An engine is 140 MB in the cache and once more in every image; nodes add their data. */
const MINIMUM_GB = 1;

export function judgeDisk(project: string, freeGb: number): Finding {
  const message = `${freeGb.toFixed(1)} GB free at ${project}`;
  if (freeGb >= MINIMUM_GB) return ok(message);
  const fix = 'Free disk space: `.quorate/images` may hold images that are no longer used.';
  return failure(`${message}, expected ${MINIMUM_GB} GB`, fix);
}

/** The directory for the agents' sockets. */
export const socketDirectory: Check<'project'> = {
  name: 'runtime directory',
  observes: 'project',
  run: async () => [ok(await runtimeDirectory())],
};

/** This check and the next one are about no environment in particular. */
export const go: Check<'project'> = {
  name: 'go',
  observes: 'project',
  async run({ env, environment }) {
    if (environment !== null) return [];
    const output = await outputOf('go', ['version'], env);
    const version = /\bgo(\d\S*)/.exec(output ?? '')?.[1];
    if (version) return [ok(`Go ${version}`)];
    return [ok('not installed; only needed to build engines where no release can be downloaded')];
  },
};

/** If no engine is in the cache, the first deploy downloads one or builds it with Go. */
export const engines: Check<'project'> = {
  name: 'engines',
  observes: 'project',
  async run({ env, environment }) {
    if (environment !== null) return [];
    const cached = (await listEngines({ env })).filter((engine) => engine.cached !== null);
    const names = cached.map(({ name, version }) => `${name}@${version}`);
    if (names.length > 0) return [ok(`in the cache: ${names.join(', ')}`)];
    const hasGo = (await outputOf('go', ['version'], env)) !== null;
    const how = hasGo
      ? 'or builds it with Go'
      : 'and Go, to build one where no release can be downloaded, is not installed';
    return [
      warning(`none is in the cache: the first deploy downloads one, ${how}`, 'quorate engine fetch', WORKSTATION),
    ];
  },
};

export const CHECKS = [platform, nodeJs, disk, socketDirectory, go, engines];
