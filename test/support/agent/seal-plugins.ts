import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { cacheDirectory } from '../../../src/lib/cache-directory.js';
import type { ImagePlugin } from '../../../src/schema/index.js';
import { go, goWithC } from './go.js';

/**
 * What a plugin's libraries lack, by file. The newest library for AWS KMS that can be had as a module is older than the
 * interface of plugins, which has lost the name of that seal meanwhile.
 */
const ADDED: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  awskms: {
    'github.com/openbao/go-kms-wrapping/v2/awskms.go':
      'package wrapping\n\nconst WrapperTypeAwsKms WrapperType = "awskms"\n',
  },
};

/** The plugin with which OpenBao reaches this key service, built once for each state of its source. */
export function sealPlugin(name: 'awskms' | 'azurekeyvault' | 'pkcs11'): Promise<ImagePlugin> {
  return fixturePlugin(name);
}

/** A plugin from `fixtures/NAME-plugin`. */
export async function fixturePlugin(name: string): Promise<ImagePlugin> {
  const source = path.resolve(`test/support/agent/fixtures/${name}-plugin`);
  const added = ADDED[name] ?? {};
  const state = createHash('sha256').update(JSON.stringify(added));
  for (const part of ['main.go', 'go.mod', 'go.sum']) state.update(readFileSync(path.join(source, part)));
  const file = path.join(cacheDirectory(), `${name}-plugin-${state.digest('hex').slice(0, 12)}`);
  if (!existsSync(file)) await build(source, added, file, name === 'pkcs11' ? goWithC : go);
  const sha256 = createHash('sha256').update(readFileSync(file)).digest('hex');
  return { name, file, sha256 };
}

async function build(
  source: string,
  added: Readonly<Record<string, string>>,
  file: string,
  compile: typeof go,
): Promise<void> {
  const draft = `${file}.draft-${process.pid}`;
  mkdirSync(path.dirname(file), { recursive: true });
  cpSync(source, draft, { recursive: true });
  try {
    await go(draft, 'mod', 'vendor');
    for (const [name, text] of Object.entries(added)) writeFileSync(path.join(draft, 'vendor', name), text);
    await compile(draft, 'build', '-trimpath', '-ldflags', '-s -w', '-o', 'plugin', '.');
    renameSync(path.join(draft, 'plugin'), file);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}
