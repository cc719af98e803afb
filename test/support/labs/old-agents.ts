import { expect } from 'vitest';
import type { Lab } from './lab.js';

/** Version 0.4.0, the only release whose agents this version replaces. */
export const PREVIOUS_RELEASE = 'c09ae0f5';

/** Expects that a deploy, a command that changes the cluster, and `status` all name the step through 0.4.0. */
export async function expectOldAgentsRefused(lab: Lab): Promise<void> {
  const deploy = await lab.tryDeploy();
  const stepDown = await lab.quorate(['node', 'step-down', lab.environment]);
  const status = await lab.quorate(['status', lab.environment]);
  for (const { exitCode, text } of [deploy, stepDown, status]) {
    expect(exitCode, text).not.toBe(0);
    expect(text).toMatch(/QRT-OLD-AGENTS.*0\.4\.0/s);
  }
}
