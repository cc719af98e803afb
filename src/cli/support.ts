import { arch, release, type } from 'node:os';
import { dirname, resolve } from 'node:path';
import type { Command } from 'commander';
import packageJson from '../../package.json' with { type: 'json' };
import { type Environment, environmentOf } from '../environment/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import { terraform } from '../operations/health/checks/project/terraform.js';
import { runChecks } from '../operations/health/run.js';
import { writeSupportArchive } from '../operations/support/archive.js';
import { collectSupport } from '../operations/support/collect.js';
import { environmentCommand, withExitCodes } from './exit.js';

/** `quorate support ENV`: writes one archive for a bug report. */
export function supportCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('support')
    .option('--out <file>', 'the archive, which must not exist (default: quorate-support-ENV-TIME.tar.gz)')
    .option('--json', 'print its path and content as JSON', false)
    .action(async (name: string, { out, json }: { readonly out?: string; readonly json: boolean }) => {
      const environment = environmentOf(io.cwd, name);
      const directory = `quorate-support-${name}-${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}`;
      const archive = resolve(io.cwd, out ?? `${directory}.tar.gz`);
      io.note(`${name}: collecting versions, status, journal and logs`);
      const { files, missing } = await collectSupport(environment, await versionsOf(environment, io));
      await writeSupportArchive(archive, directory, files);
      if (json) io.print(JSON.stringify({ archive, files: [...files.keys()], missing }, null, 2));
      else {
        io.print([archive, ...[...files.keys()].map((file) => `  ${file}`)].join('\n'));
        for (const reason of missing) io.note(`Incomplete: ${reason}`);
        io.note('It contains addresses, host names, user names and mount paths. Read it before you share it.');
      }
    });
  return withExitCodes(command, { 0: 'the archive was written, even if parts are missing', 1: 'it was not written' });
}

async function versionsOf({ name, paths }: Environment, { env }: CommandIO): Promise<object> {
  const project = { project: dirname(paths.root), environment: name, env };
  const [tool] = await runChecks({ project }, [terraform]);
  return {
    quorate: packageJson.version,
    node: process.version,
    system: `${type()} ${release()} ${arch()}`,
    terraform: tool?.findings[0]?.message,
  };
}
