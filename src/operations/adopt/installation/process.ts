// Reads what a running engine was started with. Changes nothing on its server, and runs none of its binaries.
import { posix } from 'node:path';
import type { HostShell } from '../../../drivers/index.js';
import { quotedWord } from '../../../lib/index.js';

/** A running engine, as the kernel describes it. Its environment may hold secrets. */
export interface EngineProcess {
  readonly pid: number;
  readonly binary: string;
  readonly cwd: string;
  /** Without their dashes. */
  readonly flags: readonly (readonly [name: string, value: string])[];
  readonly env: Readonly<Record<string, string>>;
  /** `ADDRESS:PORT` of the sockets on which it listens. */
  readonly sockets: readonly string[];
  /** Regular files that it has open for appending, other than its standard output and error. */
  readonly appended: readonly string[];
}

const script = (pid: number) => `cd /proc/${pid}
part() { base64 -w 0; echo; }
readlink -n exe | part
readlink -n cwd | part
part < cmdline
part < environ
ss -Hltnp | awk '/pid=${pid},/ { printf "%s%c", $4, 0 }' | part
for fd in fd/*; do
  [ \${fd#fd/} -gt 2 ] && [ -f $fd ] || continue
  [ $((0$(awk '/^flags:/ { print $2 }' fdinfo/\${fd#fd/}) & 02000)) = 0 ] || readlink -z $fd
done | part`;

const decoded = (line: string) => Buffer.from(line, 'base64');
const withoutDeleted = (path: string) => path.replace(/ \(deleted\)$/, '');

export async function readProcess(shell: HostShell, pid: number): Promise<EngineProcess> {
  const output = await shell.run('read how its engine was started', script(pid));
  const [[binary = ''] = [], [cwd = '/'] = [], args = [], variables = [], sockets = [], appended = []] = output
    .split('\n')
    .map((line) => decoded(line).toString().split('\0').filter(Boolean));
  return {
    pid,
    binary: withoutDeleted(binary),
    cwd,
    flags: flagsIn(args),
    env: Object.fromEntries(variables.map((variable) => variable.split(/=(.*)/s, 2))),
    sockets,
    appended: appended.map(withoutDeleted),
  };
}

function flagsIn(args: readonly string[]): EngineProcess['flags'] {
  return args.flatMap((word, at) => {
    const [, name, value] = /^--?([\w-]+)(?:=(.*))?$/s.exec(word) ?? [];
    const next = args[at + 1] ?? '-';
    return name === undefined ? [] : [[name, value ?? (next.startsWith('-') ? 'true' : next)] as const];
  });
}

/** The value of `VAULT_NAME`, or of `BAO_NAME`, which OpenBao prefers. */
export function variableOf({ env }: Pick<EngineProcess, 'env'>, name: string): string | undefined {
  return env[name.replace(/^VAULT_/, 'BAO_')] || env[name] || undefined;
}

export function configPathsOf(process: EngineProcess): string[] {
  const given = process.flags.flatMap(([name, value]) => (name === 'config' ? value : []));
  return [process.env['BAO_CONFIG_PATH'] || [], given].flat().map((path) => posix.resolve(process.cwd, path));
}

/** Reads small files, and of directories those that an engine loads, in its order. Missing ones are left out. */
export async function readFiles(shell: HostShell, paths: readonly string[]): Promise<Map<string, Buffer>> {
  const output = await shell.run(
    'read the configuration of its engine',
    `show() { [ ! -f "$1" ] || echo "$(printf %s "$1" | base64 -w 0) $(head -c 1M "$1" | base64 -w 0)"; }
for path in ${paths.map(quotedWord).join(' ')}; do
  show "$path"
  for file in "$path"/.[!#]* "$path"/*; do case $file in *.hcl | *.json) show "$file" ;; esac; done
done`,
  );
  const lines = [...output.matchAll(/^(\S+) (\S*)$/gm)];
  return new Map(lines.map(([, path = '', content = '']) => [decoded(path).toString(), decoded(content)]));
}
