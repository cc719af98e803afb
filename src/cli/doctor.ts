import { Command } from 'commander';
import type { EngineClient } from '../engine/index.js';
import { environmentOf, findProjectDir } from '../environment/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import { type DoctorLine, readDoctorReport } from '../operations/health/doctor.js';
import type { ProjectRequest } from '../operations/health/project.js';
import { type Paint, paintFor, plain } from '../schema/index.js';
import { deployed } from './day-two.js';
import { EXIT, runCommand, withExitCodes } from './exit.js';
import { ownerOf, ownToken } from './login/own-token.js';
import { withSession } from './login/session.js';

interface DoctorOptions {
  readonly issuer?: readonly string[];
  readonly json: boolean;
  readonly quiet: boolean;
}

/** `quorate doctor [ENV]`: runs every check. Changes nothing but the release data in the cache. */
export function doctorCommand(io: CommandIO = processIO): Command {
  const command = new Command('doctor')
    .argument('[environment]', 'also check its stack, its servers, its issuers, and everything that `status` checks')
    .option('--issuer <url...>', 'test from its nodes whether these OIDC issuers can be reached, too')
    .option('--json', 'print the checks as JSON', false)
    .option('--quiet', 'print only what is missing or wrong', false)
    .action((name: string | undefined, { issuer, json, quiet }: DoctorOptions) =>
      runCommand(io, EXIT.failed, async () => {
        const environment = name === undefined ? undefined : environmentOf(io.cwd, name);
        const request: ProjectRequest = {
          project: findProjectDir(io.cwd),
          env: io.env,
          environment: environment?.name ?? null,
          issuers: issuer,
          progress: io.note,
          asCaller: name === undefined ? undefined : (read) => asCaller(io, name, read),
        };
        if (io.interactive && name !== undefined) io.note(`checking ${name} and its machines …`);
        const report = await readDoctorReport(request, environment);
        const checks = quiet ? report.checks.filter(({ result }) => result !== 'ok') : report.checks;
        if (json) io.print(JSON.stringify({ ...report, checks }, null, 2));
        else if (checks.length > 0) io.print(renderLines(checks, paintFor(io.interactive, io.env)));
        return report.ready ? EXIT.done : EXIT.failed;
      }),
    );
  return withExitCodes(command, { 0: 'nothing is missing', 1: 'something is missing' });
}

/** Undefined if the caller is not logged in. */
async function asCaller<T>(io: CommandIO, name: string, read: (client: EngineClient) => Promise<T>) {
  const target = { name, ...(await deployed(io.cwd, name)) };
  return await withSession({ ...io, note: () => undefined }, target, async (session) => {
    const { token } = await ownToken(session);
    return (await ownerOf(session, token)) && (await read(session.client.withToken(token)));
  });
}

const COLOURS = { ok: 'green', warn: 'yellow', fail: 'red' } as const;

/** One line per check, with its fix below it. */
export function renderLines(lines: readonly DoctorLine[], paint: Paint = plain): string {
  const width = Math.max(0, ...lines.map(({ check }) => check.length));
  return lines
    .flatMap(({ check, result, code, message, fix }) => [
      `${paint(COLOURS[result], result.padEnd(4))}  ${check.padEnd(width)}  ${code ? `${code}: ` : ''}${message}`,
      ...(fix === null ? [] : fix.split('\n').map((line) => `${' '.repeat(width + 8)}${line}`)),
    ])
    .join('\n');
}
