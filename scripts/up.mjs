// `npm run up [ENVIRONMENT]`: from a fresh clone to a verified cluster.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root, run, runQuorate } from './setup/child.mjs';
import { installMachinePackages } from './setup/machine-packages.mjs';
import { setUp } from './setup/setup.mjs';

const environment = process.argv[2] ?? 'lab';

await setUp();
if (process.env.QUORATE_LAB_MACHINES === 'nspawn') await installMachinePackages();
if (environment === 'lab') await chooseEngine();
await orEnd(runQuorate(['doctor', environment, '--quiet']));
await orEnd(run(process.execPath, [join(root, 'scripts', 'synth.mjs')]));
await orEnd(runQuorate(['engine', 'fetch', ...enginesOf(environment)]));
await orEnd(runQuorate(['deploy', environment, '--auto-approve']));
process.stdout.write('\n');
await orEnd(runQuorate(['status', environment]));
// `npm run up:machines` sets variables that the user's shell does not have, and the stack reads them at every deploy.
const settings = Object.entries(process.env)
  .filter(([name, value]) => environment === 'lab' && name.startsWith('QUORATE_LAB_') && value)
  .map(([name, value]) => [`export ${name}=${value}`, 'needed by every command for this lab']);
const commands = [
  ...settings,
  [`npx quorate deploy ${environment}`, 'after a change of stacks/, or to repair'],
  [environment === 'lab' ? 'npm run down' : `npm run down -- ${environment}`, 'remove the lab'],
];
const width = Math.max(...commands.map(([command]) => command.length));
process.stdout.write(
  `\nIn this checkout:\n${commands.map(([command, what]) => `  ${command.padEnd(width)}  ${what}\n`).join('')}`,
);

/** A new lab gets the newest safe release, if its vendor can be reached. The stack's own needs only a package registry. */
async function chooseEngine() {
  const { env } = process;
  if (
    env.QUORATE_LAB_ENGINE ||
    env.QUORATE_ENGINE_NEWS === 'off' ||
    existsSync(join(root, '.quorate/lab/cluster/spec'))
  )
    return;
  const [{ newest }] = JSON.parse(readFileSync(join(root, 'src/schema/release-data.json'), 'utf8')).openbao.supported;
  env.QUORATE_LAB_ENGINE = `openbao@${newest}`;
  // The stack specifies it already, so this only locks it.
  if ((await runQuorate(['upgrade', 'lab', '--to', newest, '--no-review'])) === 0) return;
  process.stderr.write(`OpenBao ${newest} is not available here: the lab starts on the newest tested release.\n`);
  delete env.QUORATE_LAB_ENGINE;
}

/** Ends with the code of a step that failed. The step has already printed the reason. */
async function orEnd(step) {
  const code = await step;
  if (code !== 0) process.exit(code);
}

/** The engines that the stack asks for, so that a long download or build comes before the deploy, with its progress. */
function enginesOf(name) {
  const file = join(root, 'cdktf.out', 'stacks', name, 'cdk.tf.json');
  if (!existsSync(file)) {
    process.stderr.write(`there is no stack ${name}: expected one of that name in stacks/main.ts\n`);
    process.exit(1);
  }
  const { resource } = JSON.parse(readFileSync(file, 'utf8'));
  const images = Object.values(resource.quorate_image ?? {});
  return images.map(({ engine }) => `${engine.name}@${engine.version}`);
}
