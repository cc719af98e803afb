import { type EngineRelease, sealNamed } from '../protocol/index.js';
import { isBefore } from './versions.js';

/** Whether the engine can have plugins for seals. Source: OpenBao's release notes on 2.6.0. */
export function takesSealPlugins({ name, version }: EngineRelease): boolean {
  return name === 'openbao' && !isBefore(version, '2.6', 2);
}

/** Whether the engine has this seal only as a plugin. */
export function needsSealPlugin({ name, version }: EngineRelease, seal: string): boolean {
  const plugin = sealNamed(seal)?.plugin;
  return name === 'openbao' && !!plugin && !isBefore(version, plugin.neededSince, 2);
}
