import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { App, type TerraformStack, Testing } from 'cdktf';
import { declaredResources } from '../../../src/schema/resources/index.js';
import { assetsInto } from '../image/assets.js';

type Values = Readonly<Record<string, unknown>>;

/** A resource of a synthesised stack. */
export interface Block {
  /** `aws_vpc.quorate_network` */
  readonly address: string;
  readonly type: string;
  readonly values: Values;
}

/** A synthesised stack, as Terraform reads it. */
export interface Synthesised {
  readonly text: string;
  readonly blocks: readonly Block[];
}

const KEYS = fileURLToPath(new URL('../custody/pgp/fixtures', import.meta.url));

/** Armored public keys of three people. A deploy refuses the third key for its curve. */
export const RECIPIENTS = ['gnupg-curve25519', 'gnupg-rsa2048', 'gnupg-brainpool'].map((name) =>
  readFileSync(path.join(KEYS, `${name}.asc`), 'utf8'),
);

/** Creates a directory of assets for a synthesis. Remove it with {@link removeAssets}. */
export const assets = (): string =>
  assetsInto(mkdtempSync(path.join(tmpdir(), 'quorate-stacks-')), { 'provider.mjs': 'the provider' });

export const removeAssets = (dir: string): void => rmSync(dir, { recursive: true, force: true });

/** Synthesises one stack, with its validations. */
export function synthesise(dir: string, make: (app: App) => TerraformStack): Synthesised {
  const text = Testing.synth(make(new App({ outdir: dir })), true);
  const blocks = Object.entries(declaredResources.parse(JSON.parse(text).resource)).flatMap(([type, byId]) =>
    Object.entries(byId).map(([id, values]) => ({ address: `${type}.${id}`, type, values })),
  );
  return { text, blocks };
}
