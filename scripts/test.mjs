// `npm test [-- OPTIONS OF VITEST]`: all set-up that the tests need, then the tests. In CI these are all but the longest;
// elsewhere those that prove the essentials, unless options are given.
import { installAwsProvider } from './setup/aws-provider.mjs';
import { runQuorate, runTool } from './setup/child.mjs';
import { fromCondaForge } from './setup/conda-forge.mjs';
import { installMachinePackages } from './setup/machine-packages.mjs';
import { installOpenTofu } from './setup/opentofu.mjs';
import { setUp } from './setup/setup.mjs';

await setUp();
const isEverything = process.env.QUORATE_TEST_ALL === '1';
const isCi = process.env.CI === 'true' || isEverything;
const given = process.argv.slice(2);
// Some of the tests in CI boot real machines, and some run on OpenTofu. Elsewhere developers install both themselves.
if (isCi) {
  await installMachinePackages();
  for (const list of ['stock', ...(isEverything ? ['qemu', 'e2e/support'] : [])]) {
    await installMachinePackages(new URL(`../test/${list}/programs.json`, import.meta.url));
  }
  await installOpenTofu();
}
if (isCi || process.env.QUORATE_TEST_AWS === '1') await installAwsProvider();
// The versions that the constructs of the two clouds name. Without them, tests of their stacks are skipped.
if (isCi) {
  await fromCondaForge('terraform-provider-azurerm', '4.74.0', 'plugins');
  await fromCondaForge('terraform-provider-google', '7.33.0', 'plugins');
}
// The version that `quorate init --with-configuration` names. Without it the tests of that stack are skipped.
if (isEverything) await fromCondaForge('terraform-provider-vault', '5.9.0', 'plugins');
// Vault comes in seconds only where its vendor or conda-forge can be reached. Only a run of all tests uses the older releases.
const OPENBAO = ['openbao@2.7.2', 'openbao@2.6.2'];
const VAULT = ['vault@1.21.4', 'vault@2.0.1', 'vault@1.19.0'];
const OLDER = ['vault@1.21.3'];
const engines = [...OPENBAO, ...(isCi ? [...VAULT, 'openbao@2.7.1'] : []), ...(isEverything ? OLDER : [])];
const tests = isCi || given.length > 0 ? given : ['--project', 'unit*', '--project', 'openbao*'];
// Seeded properties repeat the beginning of what CI tries.
if (!isCi) process.env.QUORATE_RUNS ??= '0.3';
const code = await runQuorate(['engine', 'fetch', ...engines]);
if (code !== 0) process.exit(code);
const tested = await runTool('vitest', ['run', ...tests]);
const complete = await runTool('tsx', ['test/prerequisites.ts']);
process.exitCode = tested || complete;
