import { spawnSync } from 'node:child_process';
import { execa } from 'execa';

/** Runs `go` in a directory. Modules come from the developer's module proxies alone, never from their own hosts. */
export async function go(cwd: string, ...args: readonly string[]): Promise<void> {
  const { stdout } = await execa('go', ['env', 'GOPROXY']);
  const proxies = stdout.split(/[,|]/).filter((proxy) => proxy !== 'direct');
  await execa('go', args, { cwd, env: { CGO_ENABLED: '0', GOPROXY: proxies.join(',') || 'off' } });
}

export const HAS_GO = spawnSync('go', ['version']).status === 0;
