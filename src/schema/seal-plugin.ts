import * as z from 'zod';
import type { EngineRelease } from '../protocol/index.js';
import { isBefore } from './engine-support.js';

/** Seals of key services outside of the engine, for which OpenBao has plugins. */
export const sealPluginName = z.enum(['awskms', 'azurekeyvault', 'gcpckms', 'pkcs11']);

/** Whether the engine can have plugins for seals. Source: OpenBao's release notes on 2.6.0. */
export function takesSealPlugins({ name, version }: EngineRelease): boolean {
  return name === 'openbao' && !isBefore(version, '2.6', 2);
}

/**
 * Whether the engine has this seal only as a plugin. OpenBao's binary lost the seals of key services with 2.7.0; its
 * ordinary build never had PKCS#11.
 */
export function needsSealPlugin({ name, version }: EngineRelease, seal: string): boolean {
  if (name !== 'openbao' || !sealPluginName.safeParse(seal).success) return false;
  return seal === 'pkcs11' || !isBefore(version, '2.7', 2);
}
