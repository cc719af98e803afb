import type { LaunchRequest, Tags } from './ec2.js';

export interface InstanceType {
  readonly name: string;
  readonly vcpus: number;
  /** As EC2 names them, for example `x86_64`. */
  readonly architectures: readonly string[];
}

export interface SubnetRoom {
  readonly id: string;
  /** Number of free addresses. */
  readonly free: number;
}

/** Calls that can be tried in a dry run and refer to no existing resource. */
export type TriedCall = 'CreateLaunchTemplate' | 'CreateVpc';

/**
 * Reads what an account has room and permission for in one region. No method creates or changes anything.
 *
 * Every method throws QuorateError `QRT-AWS` with the AWS error code in it.
 */
export interface Account {
  /** Those of the named types that exist. */
  instanceTypes(names: readonly string[]): Promise<readonly InstanceType[]>;
  /** Zones of the region that offer machines of this type. */
  zonesOffering(instanceType: string): Promise<readonly string[]>;
  /** The type of every running machine that counts against the account's quotas. */
  runningTypes(): Promise<readonly string[]>;
  /** The account's value of a quota in Service Quotas. */
  quota(service: string, code: string): Promise<number>;
  subnets(ids: readonly string[]): Promise<readonly SubnetRoom[]>;
  /** How many networks the account has. */
  networks(): Promise<number>;
  /** For each Elastic IP address that counts against the quota: the environment that it belongs to, if any. */
  elasticIps(): Promise<readonly (string | undefined)[]>;
  /** State of a KMS key, by its id, ARN or alias; null when there is no such key. */
  keyState(key: string): Promise<string | null>;
  /** Dry run of a launch: null when it would succeed, otherwise the AWS error code. */
  tryLaunch(request: LaunchRequest): Promise<string | null>;
  /** The same for another call, with the tags that the new object would get: permissions may depend on them. */
  tryCall(call: TriedCall, tags: Tags): Promise<string | null>;
}
