// What each tier of the tests needs besides Node.js. Tests are skipped for what cannot be had; in CI that is a failure.
import { readFileSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root, runQuorate } from './child.mjs';
import { fromCondaForge } from './conda-forge.mjs';
import { installAwsBindings, installTools } from './dependencies.mjs';
import { installKeycloak } from './keycloak.mjs';
import { installMachinePackages } from './machine-packages.mjs';

const OVERLAYFS_SUPER_MAGIC = 0x794c7630;

const OPENBAO = ['openbao@2.7.2', 'openbao@2.6.2'];
/** Vault comes in seconds only where its vendor or conda-forge can be reached. */
const VAULT = ['vault@1.21.4', 'vault@2.0.1', 'vault@1.19.0'];

/** The newest releases that conda-forge has, and the variable that names the directory of each. */
const NEWEST = [
  ['nodejs', '26.10.0', 'bin/node', 'QUORATE_TEST_NEWEST_NODE'],
  ['terraform', '1.15.5', 'bin/terraform', 'QUORATE_TEST_NEWEST_TERRAFORM'],
];

/**
 * Installs what the tier needs, and returns the exit code.
 *
 * @param {'quick' | 'e2e' | 'long'} tier
 */
export async function installFor(tier, env = process.env) {
  await installAwsBindings();
  if (tier === 'quick') return await runQuorate(['engine', 'fetch', ...OPENBAO, ...(env.CI === 'true' ? VAULT : [])]);
  if (process.getuid?.() === 0 && statfsSync(tmpdir()).type === OVERLAYFS_SUPER_MAGIC) {
    process.stderr.write(
      `${tmpdir()} is on an overlay, where test machines cannot keep their changes. Mount a volume there, or set TMPDIR to a short path on another file system.\n`,
    );
    return 1;
  }
  // Not at its first use, which two suites would share.
  await installTools('cdktf');
  await installMachinePackages();
  for (const list of ['.', 'stock', ...(tier === 'long' ? ['qemu', 'labs'] : [])]) {
    await installMachinePackages(join(root, 'test', 'support', list, 'programs.json'));
  }
  const tofu = await fromCondaForge('opentofu', '1.11.5', 'bin/tofu');
  if (tofu) env.QUORATE_TOFU ||= join(tofu, 'bin/tofu');
  await fromCondaForge('actionlint', '1.7.12', 'bin/actionlint');
  await fromCondaForge('shellcheck', '0.10.0', 'bin/shellcheck');
  // The versions that the constructs name, and `quorate init --with-configuration`.
  const bindings = JSON.parse(readFileSync(join(root, 'node_modules/@cdktf/provider-aws/package.json'), 'utf8'));
  await fromCondaForge('terraform-provider-aws', bindings.cdktf.provider.version, 'plugins');
  await fromCondaForge('terraform-provider-azurerm', '4.74.0', 'plugins');
  await fromCondaForge('terraform-provider-google', '7.33.0', 'plugins');
  await fromCondaForge('terraform-provider-vault', '5.9.0', 'plugins');
  const keycloak = tier === 'long' && (await installKeycloak());
  if (keycloak) env.QUORATE_TEST_KEYCLOAK ||= keycloak;
  if (tier === 'long') await fromCondaForge('kubernetes-server', '1.34.3', 'bin/kube-apiserver');
  if (tier === 'long') await fromCondaForge('etcd', '3.4.16', 'bin/etcd');
  if (tier === 'long') await fromCondaForge('kubernetes-client', '1.34.3', 'bin/kubectl');
  const consul = tier === 'long' && (await fromCondaForge('consul', '1.7.3', 'bin/consul'));
  if (consul) env.QUORATE_TEST_CONSUL ||= join(consul, 'bin');
  for (const [name, version, program, variable] of NEWEST) {
    const dir = await fromCondaForge(name, version, program);
    if (dir) env[variable] ||= join(dir, 'bin');
  }
  const older = ['openbao@2.7.1', ...(tier === 'long' ? ['vault@1.21.3'] : [])];
  return await runQuorate(['engine', 'fetch', ...OPENBAO, ...VAULT, ...older]);
}
