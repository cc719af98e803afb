import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { QuorateError } from '../../schema/index.js';
// Debian's package of each program that bakes or runs nspawn machines.
import programs from './programs.json' with { type: 'json' };

const DIRS = ['/usr/bin', '/usr/sbin', '/bin', '/sbin'];

/** What this host lacks to run nspawn machines, and how to fix that; null when nothing is missing. */
export function machineProblem(
  dirs: readonly string[] = DIRS,
  uid = process.getuid?.(),
): { readonly problem: string; readonly fix: string } | null {
  if (process.platform !== 'linux') {
    return { problem: 'nspawn machines need Linux', fix: 'Machines as processes, the default, also run on macOS.' };
  }
  const missing = Object.entries(programs).filter(([name]) => !dirs.some((dir) => existsSync(join(dir, name))));
  if (missing.length > 0) {
    return {
      problem: `nspawn machines cannot be created here: ${missing.map(([name]) => name).join(', ')} not found`,
      fix: `As root: apt-get install ${missing.map(([, name]) => name).join(' ')}`,
    };
  }
  if (uid === 0) return null;
  return {
    problem: 'nspawn machines can only be created by root',
    fix: 'Machines as processes, the default, need no root.',
  };
}

/** @throws QuorateError `QRT-MACHINES-HERE` where no nspawn machine can be made. */
export function assertMachinesPossible(missing = machineProblem()): void {
  if (missing) throw new QuorateError('QRT-MACHINES-HERE', missing.problem, missing.fix);
}
