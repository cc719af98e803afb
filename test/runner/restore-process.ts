// Runs before each test file that shares a process, and undoes afterwards what the file has changed.
import { afterAll, vi } from 'vitest';

const variables = { ...process.env };

afterAll(() => {
  vi.useRealTimers().restoreAllMocks().unstubAllGlobals().unstubAllEnvs();
  for (const name of Object.keys(process.env)) if (!(name in variables)) delete process.env[name];
  Object.assign(process.env, variables);
  process.exitCode = undefined;
});
