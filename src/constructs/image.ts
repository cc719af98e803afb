import { readProjectLock } from '../engine/index.js';
import type { Customization } from '../image/index.js';
import { debianRelease, type ImagePlugin, unixLineEnds } from '../schema/index.js';
import type { Platform } from './platform.js';
import { type PluginProps, pluginsOf, type ReleasedPluginProps, type SealPluginProps } from './plugins.js';

/** A provisioning step that runs while the image is baked. */
export interface ProvisioningStepProps {
  /** What the step does, as the progress output shows it. */
  readonly name: string;
  /**
   * Shell script, run as root on a builder without network access. Any exit code but 0 fails the bake. The script is
   * stored in the Terraform configuration and is part of the image's digest: neither the script nor the files that it
   * writes may contain secrets.
   */
  readonly script: string;
}

/** What to add to the standard image of the machines. */
export interface MachineImageProps {
  /**
   * External plugins of the engine. Deploys register them in its catalog. OpenBao 2.7 and later needs one for every
   * key service, and for LDAP, RADIUS and Kerberos; the OpenBao project releases them in `openbao/openbao-plugins`.
   * A change replaces the machines. This option also applies to nodes that run as processes.
   * @default none
   */
  readonly plugins?: readonly (ReleasedPluginProps | PluginProps | SealPluginProps)[];
  /**
   * Archive (tar, may be compressed) of the root file system to start from: a Debian with systemd, an SSH server,
   * nftables, dbus and the packages that your machines need. Its path is relative to the project. Images on EC2 start
   * from an AMI instead: `Platform.aws({ builder: { baseImageId } })`.
   * @default Debian, installed from its packages
   */
  readonly base?: { readonly path: string; readonly sha256: string };
  /**
   * The release of Debian, where Quorate chooses the stock image. A change replaces the machines.
   * @default 12; `quorate init` writes 13
   */
  readonly debian?: 12 | 13;
  /**
   * Provisioning steps. They run in this order, after Quorate has installed its files and before the image is cleaned.
   * @default none
   */
  readonly provision?: readonly ProvisioningStepProps[];
  /**
   * Ed25519 public keys (PEM). Machines boot an image only if one of these keys has signed it (`quorate image sign`).
   * @default none: images need no signature
   */
  readonly signedBy?: readonly string[];
}

const SHA256 = /^[0-9a-f]{64}$/;

/**
 * @throws Error when the platform's machines boot no image, or when an option is invalid.
 * @internal
 */
export function imageOptions(
  { plugins = [], base, provision = [], signedBy = [] }: MachineImageProps,
  form: Platform['imageForm'],
): Customization & { readonly signers: readonly string[]; readonly plugins: readonly ImagePlugin[] } {
  const asked = base !== undefined || provision.length > 0 || signedBy.length > 0;
  if (asked && form === 'process') {
    throw new Error(
      "Except for `plugins`, `image` needs machines that boot an image: expected Platform.local({ machines: 'nspawn' }) or Platform.aws(…), received Platform.local()",
    );
  }
  if (base && !SHA256.test(base.sha256)) {
    throw new Error(`A base's sha256 has 64 lower-case hex digits, received "${base.sha256}"`);
  }
  for (const { name, script } of provision) {
    if (name === '' || script === '')
      throw new Error(`A provisioning step has a name and a script, received ${JSON.stringify({ name, script })}`);
  }
  for (const key of signedBy) {
    if (!key.includes('-----BEGIN PUBLIC KEY-----'))
      throw new Error(`signedBy takes Ed25519 public keys in PEM, received "${key.slice(0, 30)}"`);
  }
  return {
    plugins: pluginsOf(plugins),
    base: base ? { file: base.path, sha256: base.sha256 } : null,
    provision: provision.map(({ name, script }) => ({ name, script: unixLineEnds(script) })),
    signers: signedBy.map(unixLineEnds),
  };
}

/**
 * The release and the day of the base system; null where the system is the user's.
 *
 * @throws Error for a `debian` that is unknown, or would have no effect
 * @internal
 */
export function baseSystemOf(
  environment: string,
  { base, debian }: MachineImageProps,
  { imageForm, baseControl = imageForm === 'process' ? 'none' : 'release' }: Platform,
): { readonly debian?: number; readonly updated?: string } | null {
  const control = base ? 'none' : baseControl;
  if (debian !== undefined && !debianRelease.safeParse(debian).success)
    throw new Error(`image.debian is 12 or 13, received ${JSON.stringify(debian)}`);
  if (debian !== undefined && control !== 'release')
    throw new Error('image.debian has no effect on servers and images of your own, or on processes: remove it');
  if (control === 'none') return null;
  const updated = readProjectLock().bases?.[environment];
  return { ...(debian && { debian }), ...(updated && { updated }) };
}
