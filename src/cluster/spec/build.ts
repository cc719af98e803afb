import semver from 'semver';
import * as z from 'zod';
import packageJson from '../../../package.json' with { type: 'json' };

/** Identifies a build of Quorate. Builds with different agents can have the same version. */
export const build = z.object({ version: z.string(), agent_revision: z.number() });
export type Build = z.infer<typeof build>;

/** Raise `agent_revision` with every change of the agent or the templates. */
export const THIS_BUILD: Build = { version: packageJson.version, agent_revision: 16 };

/** Whether `one` has an older version or an older agent than `other`. */
export function isOlderBuild(one: Build, other: Build): boolean {
  return one.agent_revision < other.agent_revision || semver.lt(one.version, other.version);
}
