import { PLUGIN_RELEASES } from '../engine/index.js';
import { type EngineRelease, isKmsPlugin, needsSealPlugin, SEALS, takesSealPlugins } from '../schema/index.js';
import type { Engine } from './engine.js';
import type { MachineImageProps } from './image.js';
import type { Platform } from './platform.js';
import { pluginsOf } from './plugins.js';
import type { Seal } from './seal.js';

/** The parts of a stack that decide whether its seal can work. */
interface SealProps {
  readonly engine: Engine;
  readonly platform: Platform;
  readonly seal?: Seal | undefined;
  readonly image?: MachineImageProps;
}

/**
 * Refuses a seal with which the cluster's engine could not start, or whose key its machines could not use.
 *
 * @throws Error with what to write instead
 */
export function assertSealPossible({ engine: { release }, seal, image, platform }: SealProps): void {
  if (seal) assertEngineHas(release, seal);
  const plugins = pluginsOf(image?.plugins ?? []).filter(isKmsPlugin);
  if (plugins.length > 0 && !takesSealPlugins(release)) {
    throw new Error(`Only OpenBao 2.6 and later has plugins for seals, received ${nameOf(release)}`);
  }
  for (const type of [seal?.type ?? platform.ownSeal, ...(seal?.former ? [seal.former.type] : [])]) {
    const isLacking = needsSealPlugin(release, type) && !plugins.some(({ name }) => name === type);
    if (isLacking) throw lackingPlugin(release, type);
  }
  if (seal?.type === 'peers' && platform.ownSeal === 'awskms') {
    throw new Error('Seal.peers() is for machines without a key service; on AWS leave the seal out, and KMS is used');
  }
  if (seal && platform.imageForm !== 'process' && seal.type !== platform.ownSeal) assertCredentials(seal);
}

function assertEngineHas(release: EngineRelease, { type }: Seal): void {
  if (release.name === 'openbao') return;
  if (SEALS[type].vault === 'none') {
    throw new Error(
      `Only OpenBao has a ${type} seal, received ${nameOf(release)}; use Seal.transit() in a lab, or the key of a cloud`,
    );
  }
  if (SEALS[type].vault === 'enterprise') {
    throw new Error(
      `Vault has the seal ${type} only in its Enterprise edition, which Quorate does not run, received ${nameOf(release)}; use OpenBao with its plugin, or the key of a cloud`,
    );
  }
}

function lackingPlugin(release: EngineRelease, type: string): Error {
  const version = takesSealPlugins(release) ? '' : 'Use OpenBao 2.6 or later. ';
  return new Error(
    `${nameOf(release)} has the seal ${type} only as a plugin, and the image has none. ${version}Choose a version from ` +
      `${PLUGIN_RELEASES} and add it to the stack: image: { plugins: [{ name: '${type}', version: 'v…' }] }`,
  );
}

/** On a process of an Azure or Google machine the engine has that machine's identity; the machines of other platforms have none. */
function assertCredentials({ type, options }: Seal): void {
  if (!SEALS[type].operatorNeeds || options['credentials_id']) return;
  throw new Error(
    `These machines have no identity with which they could use the key of ${type}: specify credentials for them, for example credentialsId: '1', and store them with \`quorate keys credentials\``,
  );
}

function nameOf({ name, version }: EngineRelease): string {
  return `${name} ${version}`;
}
