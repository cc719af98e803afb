import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { CACHE } from '../drivers/nspawn/has-machines.js';

export const VERSIONS = { azurerm: '4.74.0', google: '7.33.0' };
const LOCATION = 'plugins/registry.terraform.io/hashicorp';

const dirOf = (name: string, version: string) =>
  join(CACHE, `terraform-provider-${name}-${version}`, LOCATION, name, version);

/** `npm test` gets the real providers from conda-forge in CI. */
export const HAS_CLOUD_PROVIDERS = Object.entries(VERSIONS).every(([name, version]) =>
  existsSync(dirOf(name, version)),
);

/** Puts them where Terraform finds them with this directory as `XDG_DATA_HOME`. */
export function offerCloudProviders(dir: string): { readonly XDG_DATA_HOME: string } {
  const target = `linux_${process.arch.replace('x64', 'amd64')}`;
  for (const [name, version] of Object.entries(VERSIONS)) {
    const mirror = join(dir, 'terraform', LOCATION, name, version, target);
    const program = `terraform-provider-${name}_v${version}`;
    mkdirSync(mirror, { recursive: true });
    symlinkSync(join(dirOf(name, version), target, program), join(mirror, program));
  }
  return { XDG_DATA_HOME: dir };
}
