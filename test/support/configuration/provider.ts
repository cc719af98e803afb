import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { CONFIGURATION } from '../../../src/cli/init/configuration.js';
import { cacheDirectory } from '../../../src/lib/cache-directory.js';

const [, VERSION] = /providerVersionConstraint: '(.+?)'/.exec(CONFIGURATION) ?? [];
const PLUGINS = path.join(cacheDirectory(), `terraform-provider-vault-${VERSION}`, 'plugins');

/** Whether Terraform's real provider `vault` is there: the end-to-end and long tiers install it. */
export const HAS_VAULT_PROVIDER = existsSync(PLUGINS);
/** For the title of tests that need it. */
export const WITHOUT_VAULT_PROVIDER = HAS_VAULT_PROVIDER ? '' : ` (skipped: ${PLUGINS} is not there)`;

/** Lays the provider below a directory. Terraform finds it without a registry when `XDG_DATA_DIRS` names that directory. */
export function offerVaultProvider(dir: string): void {
  mkdirSync(path.join(dir, 'terraform'), { recursive: true });
  symlinkSync(PLUGINS, path.join(dir, 'terraform', 'plugins'));
}
