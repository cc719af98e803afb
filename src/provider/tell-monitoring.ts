import { type Environment, updateMonitoring } from '../environment/index.js';
import { reasonOf } from '../schema/index.js';

/** Updates Prometheus's list of machines. A failure is a warning: Terraform would replace a machine that failed. */
export async function tellMonitoring(
  environment: Environment,
  warn: (summary: string, detail: string) => void,
): Promise<void> {
  await updateMonitoring(environment).catch((error: unknown) =>
    warn(
      `the files for monitoring were not updated: ${reasonOf(error)}`,
      `Prometheus may watch the wrong machines. Correct the cause, and run: quorate monitor ${environment.name}`,
    ),
  );
}
