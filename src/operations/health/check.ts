// What a check is, and what it can observe.
import type {
  ClusterSpec,
  ClusterSummary,
  Observation,
  PublishedUrls,
  SealableNamespace,
} from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import type { ServerFindings } from '../../platforms/index.js';
import type { QuorateError } from '../../schema/index.js';
import type { Recovery } from '../backup/recovery.js';
import type { Finding } from './finding.js';
import type { Firewalls } from './firewalls.js';
import type { ProjectObservation } from './project.js';

/** What the agents report, and the servers' firewalls. It is cheap enough for every round of the service. */
export interface ClusterObservation {
  readonly spec: ClusterSpec;
  readonly observation: Observation;
  readonly report: ClusterSummary;
  readonly firewalls: Firewalls;
  /** What the leader was asked for and did not report, such as `settings`. */
  readonly unread: readonly string[];
  /** Whether its machines are on other hosts than this one. */
  readonly isRemote: boolean;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/** Also the leader's settings and the servers themselves. A check may read more through `environment`. */
export interface DetailedObservation extends ClusterObservation {
  readonly environment: Environment;
  readonly urls: PublishedUrls;
  /** Whether every mount and namespace was asked for its URLs. */
  readonly hasAllUrls: boolean;
  readonly namespaces: readonly SealableNamespace[];
  readonly servers: readonly ServerFindings[];
  /** Set if the cluster runs on nodes that the store does not know. */
  readonly outdatedStore: QuorateError | undefined;
}

/** The records of a deployed environment. They need no running cluster. */
export interface StoreObservation {
  readonly environment: Environment;
  readonly spec: ClusterSpec;
  /** Null until the cluster is initialized; an error if it cannot be read. */
  readonly recovery: Recovery | Error | null;
}

/** A view runs the checks of those observations that it has made. */
export interface Observations {
  readonly project: ProjectObservation;
  readonly store: StoreObservation;
  readonly cluster: ClusterObservation;
  readonly details: DetailedObservation;
}

/** Judges one observation, and changes nothing. */
export interface Check<Kind extends keyof Observations> {
  readonly name: string;
  readonly observes: Kind;
  /** No finding at all means that the check does not apply. If it throws, its result is unknown. */
  run(observed: Observations[Kind]): readonly Finding[] | Promise<readonly Finding[]>;
}

export type AnyCheck = { [Kind in keyof Observations]: Check<Kind> }[keyof Observations];

export interface CheckResult {
  readonly name: string;
  readonly findings: readonly Finding[];
  /** Whether it threw. Then it is unknown whether the problems that it found earlier have ended. */
  readonly hasFailed?: boolean;
}
