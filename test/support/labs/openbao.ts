import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { soakOnly } from '../soak.js';
import type { LabOptions } from './lab.js';
import { mainOf } from './main-of.js';
import { MACHINES } from './platform.js';

/** Path of an OpenBao server binary to test instead of the release below. */
const BAO = process.env['QUORATE_BAO'];

/** Engines that a suite of both is run on. */
export const ENGINES = ['vault', 'openbao'] as const;

type SealName = 'transit' | 'shamir';

/** OpenBao with this seal, and Vault with the other. The long form has all four combinations. */
export function sealed(seal: SealName): readonly (readonly [(typeof ENGINES)[number], SealName])[] {
  const other = seal === 'transit' ? 'shamir' : 'transit';
  return [['vault', other], ['openbao', seal], ...soakOnly(['vault', seal], ['openbao', other])];
}

/** Expression of the engine: the release that suites run on, or the OpenBao binary of `QUORATE_BAO`. */
export function engineOf(engine: (typeof ENGINES)[number]): string {
  if (engine === 'vault') return "Engine.vault('1.21.4')";
  if (!BAO) return "Engine.openbao('2.7.2')";
  const sha256 = createHash('sha256').update(readFileSync(BAO)).digest('hex');
  const version = /v(\d+\.\d+\.\d+)/.exec(execFileSync(BAO, ['version'], { encoding: 'utf8' }))?.[1];
  return `Engine.file(${JSON.stringify({ name: 'openbao', version, path: BAO, sha256 })})`;
}

/** Expression of the seal that `QUORATE_LAB_SEAL` names, as in the stack of labs. */
export const LAB_SEAL = `({
  static: () => Seal.static(),
  peers: () => Seal.peers(),
  transit: () => Seal.transit(),
  shamir: () => Seal.shamir(),
  'shamir-after-transit': () => Seal.shamir().after(Seal.transit()),
}[process.env['QUORATE_LAB_SEAL'] || 'transit'] ?? Seal.transit)()`;

/** `stacks/main.ts` of a lab that runs OpenBao. */
export function openbaoMain(environment: string): string {
  return mainOf([{ environment }], {
    engine: engineOf('openbao'),
    platform: `Platform.local({ machines: '${MACHINES}' })`,
    nodes: "Number(process.env['QUORATE_LAB_NODES'] || 3)",
    seal: LAB_SEAL,
  });
}

/** The options of a lab with this engine. */
export function labOf(engine: (typeof ENGINES)[number]): Pick<LabOptions, 'main'> {
  return engine === 'vault' ? {} : { main: openbaoMain };
}
