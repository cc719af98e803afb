/** The workstation, the project and its stack. Only `doctor` observes them. */
export interface ProjectObservation {
  /** The project's directory. */
  readonly project: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The environment to check, or null. */
  readonly environment: string | null;
  /** The configuration of its stack, as it was just synthesized; undefined without one. */
  readonly configuration?: unknown;
}
