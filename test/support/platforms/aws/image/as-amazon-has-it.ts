import { existsSync } from 'node:fs';
import { cp, mkdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { command } from '../../../../../src/drivers/nspawn/command.js';
import { mountRoot, unmountRoot } from '../../../../../src/drivers/nspawn/root.js';
import { seal } from '../../../../../src/image/machine/bake.js';
import { debianBase } from '../../../../../src/image/machine/base.js';
import { cacheDirectory } from '../../../../../src/lib/cache-directory.js';

/** Packages that the tests' base has, but not Debian's image for EC2. */
const LACKING = ['nftables', 'libnftables1', 'libnftnl11', 'libjansson4'];

/** Removes from a Debian system what Debian's image for EC2 does not have. */
export async function asAmazonHasIt(root: string): Promise<void> {
  await command('chroot', [root, 'dpkg', '--purge', ...LACKING]);
}

/**
 * Root file system (squashfs) of a Debian as its image for EC2 is: with Python, which cloud-init needs, and without what
 * {@link asAmazonHasIt} removes. It stays in the cache, because installing Python takes a while.
 */
export async function stockDebian(): Promise<string> {
  const { root: lower } = await debianBase(join(cacheDirectory(), 'bases'));
  const file = join(cacheDirectory(), `stock-debian-${basename(dirname(lower))}.squashfs`);
  const home = `${file}.draft-${process.pid}`;
  if (existsSync(file)) return file;
  try {
    await mkdir(home, { recursive: true });
    const root = await mountRoot({ lower, home });
    await cp('/etc/resolv.conf', join(root, 'etc/resolv.conf'), { dereference: true });
    const install = 'apt-get -qq update && apt-get -qq -y install --no-install-recommends python3 && apt-get clean';
    await command('chroot', [root, 'env', 'DEBIAN_FRONTEND=noninteractive', 'sh', '-c', install]);
    await asAmazonHasIt(root);
    await seal(root, join(home, 'sealed'));
    await rename(join(home, 'sealed'), file);
  } finally {
    await unmountRoot(home);
    await rm(home, { recursive: true, force: true });
  }
  return file;
}
