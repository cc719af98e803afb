/** Something that keeps a host from running a node. */
export interface HostProblem {
  readonly problem: string;
  readonly fix: string;
}
