import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

export interface Release {
  readonly commit: string;
  readonly engine: { readonly name: 'vault' | 'openbao'; readonly version: string };
  readonly seal: 'shamir' | 'static' | 'peers' | 'transit';
  readonly custody: 'lab' | 'pgp';
}

const VAULT = { name: 'vault', version: '1.21.4' } as const;
const OPENBAO = { name: 'openbao', version: '2.7.2' } as const;

/** The releases whose data is frozen, oldest first. Their labs differ, so that every seal of a lab is among them. */
export const RELEASES: readonly Release[] = [
  { commit: '17dfdeb', engine: VAULT, seal: 'shamir', custody: 'lab' },
  { commit: '4422575b', engine: OPENBAO, seal: 'static', custody: 'pgp' },
  { commit: '9994b5cf', engine: OPENBAO, seal: 'peers', custody: 'pgp' },
  { commit: 'fa1ae3da', engine: OPENBAO, seal: 'transit', custody: 'lab' },
  { commit: 'b7673ae8', engine: OPENBAO, seal: 'static', custody: 'lab' },
  { commit: 'c09ae0f5', engine: OPENBAO, seal: 'peers', custody: 'pgp' },
];

/** The share holders of the custody `pgp`. */
export const HOLDERS = ['alice', 'bob', 'carol'] as const;
export const THRESHOLD = 2;
/** What every frozen snapshot has in a KV version 1 engine. */
export const SECRET = { mount: 'kept', path: 'kept/secret', field: 'release' } as const;

export function environmentOf({ commit }: Release): string {
  return `frozen-${commit}`;
}

/** Whether this release is that commit, or a later one. */
export function isSince(release: Release, commit: string): boolean {
  return RELEASES.indexOf(release) >= RELEASES.findIndex((other) => other.commit === commit);
}

/** Archives keep the modes of their files, and their throwaway keys raise no alarm in a scan of the repository. */
export function archiveOf({ commit }: Release): string {
  return fileURLToPath(new URL(`fixtures/${commit}.tar.gz`, import.meta.url));
}

/** Relative paths. */
export function filesBelow(dir: string): string[] {
  const entries = readdirSync(dir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return entries.map((entry) => path.relative(dir, path.join(entry.parentPath, entry.name)));
}

/** What a release has written, unpacked in a temporary directory. It is also a project without a stack. */
export class Frozen {
  readonly dir = mkdtempSync(path.join(tmpdir(), 'frozen-'));
  readonly environment: string;
  /** The store's documents, with `terraform.tfstate` and the manifests in `snapshots/`. */
  readonly store: string;

  constructor(readonly release: Release) {
    this.environment = environmentOf(release);
    this.store = path.join(this.dir, '.quorate', this.environment);
    execFileSync('tar', ['-xzf', archiveOf(release), '--no-same-owner', '-C', this.dir]);
  }

  /** `pulled` has one snapshot, `shares` the export that opens it, and `keys` the holders' private keys. */
  files(dir: 'pulled' | 'shares' | 'keys', name: RegExp = /./): string[] {
    const names = readdirSync(path.join(this.dir, dir)).filter((file) => name.test(file));
    return names.toSorted().map((file) => path.join(this.dir, dir, file));
  }

  /** The pulled snapshot. Its manifest is next to it. */
  get snapshot(): string {
    return this.files('pulled', /\.snap$/).join();
  }

  get clusterId(): string {
    return this.raw('custody/sealed/vault/entry').cluster_id;
  }

  /** Every file of `store`, by its key. */
  get keys(): string[] {
    return filesBelow(this.store).toSorted();
  }

  /** A document as it was written, without any of Quorate's readers. */
  raw(key: string) {
    return JSON.parse(readFileSync(path.join(this.store, key), 'utf8'));
  }

  remove(): void {
    rmSync(this.dir, { recursive: true, force: true });
  }
}
