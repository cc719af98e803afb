// Yarn's Plug'n'Play puts a file system of its own before Node's, which cannot flush files to the disk. Only the
// project's program needs it, to find packages: this command starts itself once more, without it.
import { spawn } from 'node:child_process';
import { once } from 'node:events';

if (process.versions.pnp) {
  const { NODE_OPTIONS = '' } = process.env;
  const env = {
    ...process.env,
    NODE_OPTIONS: NODE_OPTIONS.replace(/--(require|experimental-loader)\s+("[^"]*\.pnp\.[^"]*"|\S*\.pnp\.\S*)/g, ''),
    QUORATE_APP_NODE_OPTIONS: NODE_OPTIONS,
  };
  const child = spawn(process.execPath, process.argv.slice(1), { stdio: 'inherit', env });
  // Ctrl-C in a terminal also reaches the child, which counts both as one.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => child.kill(signal));
  const [code] = await once(child, 'close');
  process.exit(code ?? 1);
}
