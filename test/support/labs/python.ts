import path from 'node:path';
import { execa } from 'execa';

const HVAC = 'hvac==2.4.0';

/** Whether Python can create a virtual environment here. */
export async function hasPython(): Promise<boolean> {
  const { exitCode } = await execa('python3', ['-c', 'import venv, ensurepip'], { reject: false });
  return exitCode === 0;
}

/** Creates a virtual environment with the client library and returns its interpreter. */
export async function pythonWithClient(dir: string): Promise<string> {
  await execa('python3', ['-m', 'venv', dir]);
  const python = path.join(dir, 'bin', 'python');
  await execa(python, ['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', HVAC]);
  return python;
}
