import { join } from 'node:path';

/** Directories of an environment in its project. */
export interface EnvironmentPaths {
  /** `.quorate` of the project. */
  readonly root: string;
  /** `.quorate/<environment>`. */
  readonly home: string;
  /** `.quorate/images`. */
  readonly images: string;
}

/** The directories of an environment in this project. */
export function environmentPaths(projectDir: string, environment: string): EnvironmentPaths {
  const root = join(projectDir, '.quorate');
  return { root, home: join(root, environment), images: join(root, 'images') };
}
