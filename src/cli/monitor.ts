import { relative, resolve } from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { writeMonitoring } from '../environment/index.js';
import { type CommandIO, processIO, shellWord } from '../lib/index.js';
import { deployed } from './day-two.js';
import { environmentCommand, withExitCodes } from './exit.js';
import { manualDirOf } from './manual.js';

interface MonitorOptions {
  readonly out: string;
  readonly manual?: string;
  readonly json: boolean;
}

/** `quorate monitor ENV`: writes what Prometheus and Grafana need to watch a cluster. */
export function monitorCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('monitor')
    .description(
      'write a scrape configuration and alerts for Prometheus, and a dashboard for Grafana. Operations keep the list of machines in that directory up to date',
    )
    .requiredOption('--out <dir>', 'directory for the files; existing ones are replaced')
    .option(
      '--manual <url>',
      'URL at which your team reads the docs directory; alerts link to its reference (default: they name runbook.md in the directory)',
      urlOf,
    )
    .option('--json', 'print the names of the files as JSON', false)
    .action(async (name: string, { out, manual, json }: MonitorOptions) => {
      const { environment } = await deployed(io.cwd, name);
      const dir = resolve(io.cwd, out);
      const files = await writeMonitoring(environment, dir, manual ?? manualDirOf(io.cwd));
      const where = relative(io.cwd, dir) || '.';
      io.print(json ? JSON.stringify({ folder: dir, files }, null, 2) : `wrote ${files.join(', ')} to ${where}`);
      if (!json)
        io.note(
          `\nNext:\n  prometheus --config.file=${shellWord(`${where}/prometheus.yml`)}\n  import dashboard.json in Grafana`,
        );
    });
  return withExitCodes(command, { 0: 'written', 1: 'not deployed, or the directory cannot be written' });
}

function urlOf(text: string): string {
  if (URL.canParse(text) && /^https?:$/.test(new URL(text).protocol)) return text;
  throw new InvalidArgumentError('Expected a URL that begins with https:// or http://.');
}
