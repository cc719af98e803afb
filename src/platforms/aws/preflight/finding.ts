import type { Account, Ec2 } from '../../../cloud-clients/aws/index.js';
import type { AccountFinding, PreflightRequest } from '../../platform.js';

export type { AccountFinding, PreflightRequest };

/** Input of every check. */
export interface CheckInput {
  readonly request: PreflightRequest;
  readonly account: Account;
  readonly ec2: Ec2;
  /** Slots that need a new machine. */
  readonly missing: readonly string[];
  /** Whether the environment has no machine: then nothing else of it exists either. */
  readonly isFirst: boolean;
}

/** Checks one thing and changes nothing. */
export type AccountCheck = (input: CheckInput) => Promise<readonly AccountFinding[]>;
