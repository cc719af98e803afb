import { spawnSync } from 'node:child_process';
import { execa } from 'execa';

/** `GOPROXY` with the developer's module proxies alone, so that no module comes from its own host. */
export async function goProxies(): Promise<string> {
  const { stdout } = await execa('go', ['env', 'GOPROXY']);
  const proxies = stdout.split(/[,|]/).filter((proxy) => proxy !== 'direct');
  return proxies.join(',') || 'off';
}

/** Runs `go` in a directory. */
export async function go(cwd: string, ...args: readonly string[]): Promise<void> {
  await execa('go', args, { cwd, env: { CGO_ENABLED: '0', GOPROXY: await goProxies() } });
}

/** The same for a program that needs a C compiler. */
export async function goWithC(cwd: string, ...args: readonly string[]): Promise<void> {
  await execa('go', args, { cwd, env: { CGO_ENABLED: '1', GOPROXY: await goProxies() } });
}

export const HAS_GO = spawnSync('go', ['version']).status === 0;
