import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, isAbsolute, join, relative, resolve } from 'node:path';
import { Command } from 'commander';
import { execa } from 'execa';
import { installProvider, obstructingFile } from '../distribution/index.js';
import { findProjectDir } from '../environment/index.js';
import { assetsDir } from '../image/index.js';
import { type CommandIO, endOfOutput, processIO, shellWord } from '../lib/index.js';
import { QuorateError } from '../schema/index.js';
import { PROVIDER } from '../schema/resources/index.js';
import { chooseTerraform } from '../terraform/choose-binary.js';
import { terraformBinary } from '../terraform/run.js';
import { synthesise } from '../terraform/synthesis.js';
import { withExitCodes } from './exit.js';

/** `quorate provider install|export`: for configurations that are written in HCL, without CDKTF. */
export function providerCommand(io: CommandIO = processIO): Command {
  return new Command('provider').addCommand(installCommand(io)).addCommand(exportCommand(io));
}

function installCommand(io: CommandIO): Command {
  const command = new Command('install')
    .description('install the provider where Terraform and OpenTofu find it')
    .option('--to <dir>', 'directory of a filesystem mirror (default: ~/.terraform.d/plugins)')
    .action(async ({ to }: { to?: string }) => {
      const { version, plugins, dirs } = installProvider(
        assetsDir(),
        to === undefined ? undefined : resolve(io.cwd, to),
      );
      for (const dir of dirs) io.note(`installed in ${dir}`);
      const obstacle = to === undefined ? obstructingFile(io.env, 'quorate/quorate') : null;
      if (obstacle !== null) {
        io.note(
          `${obstacle} has a provider_installation block, which keeps Terraform from looking there. Add to that block: ` +
            `filesystem_mirror { path = "${plugins}" include = ["quorate/quorate"] }, and exclude = ` +
            '["quorate/quorate"] to its other methods.',
        );
      }
      io.print(requirement(version));
    });
  return withExitCodes(command, { 0: 'installed', 1: 'failed' });
}

const requirement = (version: string) => `
terraform {
  required_providers {
    quorate = {
      source  = "quorate/quorate"
      version = "${version}"
    }
  }
}

Then run \`terraform init\`, with -upgrade where another build of this version was used before.`;

function exportCommand(io: CommandIO): Command {
  const command = new Command('export')
    .description('write a stack as a Terraform configuration (HCL) that uses the same state, without CDKTF')
    .argument('<environment>', 'stack of the project, for example lab')
    .argument('<dir>', 'new directory for the module')
    .action(async (name: string, dir: string) => {
      const target = resolve(io.cwd, dir);
      await exportStack(io, name, target);
      const where = relative(io.cwd, target);
      io.print(`wrote ${where}/main.tf`);
      io.print(`\nNext:\n  npx quorate provider install\n  cd ${shellWord(where)} && terraform init && terraform plan`);
    });
  return withExitCodes(command, { 0: 'written', 1: 'failed; nothing was written' });
}

/**
 * Writes a stack as `main.tf`. Resource addresses, backend and project directory stay the same, so the module continues
 * with the stack's state.
 *
 * @param target - directory of the module; it may exist, but must not have a `main.tf`
 * @throws QuorateError `QRT-EXPORT` when it has one; also throws the errors of synthesis
 */
async function exportStack({ cwd, note }: CommandIO, name: string, target: string): Promise<void> {
  const file = join(target, 'main.tf');
  if (existsSync(file)) throw new QuorateError('QRT-EXPORT', `${file} already exists`, 'Specify another directory.');
  const root = findProjectDir(cwd);
  // As deep as the usual output directory, because stacks contain relative paths.
  const scratch = mkdtempSync(join(root, '.quorate-export-'));
  try {
    const stack = await synthesise(cwd, name, { note, hcl: true, output: basename(scratch) });
    await chooseTerraform(cwd, name);
    const text = moduleText(readFileSync(stack.configurationFile, 'utf8'), { from: stack.dir, to: target });
    const formatted = await execa(terraformBinary(), ['fmt', '-'], { input: text, reject: false });
    if (formatted.exitCode !== 0) {
      const why = endOfOutput(formatted.stderr || formatted.shortMessage || '');
      throw new QuorateError(
        'QRT-EXPORT',
        `${name} does not produce a valid module: ${why}`,
        'Report this as a bug in Quorate.',
      );
    }
    mkdirSync(target, { recursive: true });
    writeFileSync(file, `${formatted.stdout.trimEnd()}\n`, { flag: 'wx' });
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Cleans up the HCL that cdktf writes: no quoted references, no paths that depend on the directory it was written in. */
function moduleText(hcl: string, dirs: { readonly from: string; readonly to: string }): string {
  const moved = (path: string) => relative(dirs.to, isAbsolute(path) ? path : resolve(dirs.from, path)) || '.';
  const text = hcl
    .replace(/(?<=\bbackend "local" \{\s*path = ")[^"]*/, moved)
    .replace(/(?<=^\s*project_dir = ")[^"]*/m, moved)
    .replace(new RegExp(`"${PROVIDER.release.replaceAll('.', '\\.')}-h[0-9a-f]+"`), `"${PROVIDER.release}"`)
    .replace(/(?<=^\s*depends_on = \[)[^\]]*/gm, (list) => list.replaceAll('"', ''))
    // Write a value that is only an interpolation as its expression.
    .replace(/^(\s*[\w-]+ = )"\$\{((?:(?!\$\{).)*)\}"$/gm, '$1$2');
  return withoutDigest(text);
}

/** Replaces the image's digest by a reference: the provider computes it, a user who changes the engine could not. */
function withoutDigest(text: string): string {
  const [line, digest] = /^\s*digest = "(sha256:[0-9a-f]{64})"\n/m.exec(text) ?? [];
  if (line === undefined || digest === undefined) return text;
  const reference = 'quorate_image.image.digest';
  return text
    .replace(line, '')
    .replace(new RegExp(`(?<!\\\\)"${digest}"`, 'g'), reference)
    .replaceAll(digest, `\${${reference}}`);
}
