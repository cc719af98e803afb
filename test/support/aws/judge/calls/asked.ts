import type { Context } from '../conditions.js';
import type { Call } from '../judge.js';

/** Where a request is addressed to. */
export interface Location {
  readonly region: string;
  readonly account: string;
}

/** What a request only refers to, and Amazon knows. */
export interface Known {
  /** Security groups and instance profile of a launch template. */
  template(
    id: string,
    version: string,
  ): Promise<{ readonly groups: readonly string[]; readonly profile: string | undefined }>;
  /** Names of the roles in an instance profile. */
  rolesIn(profile: string): Promise<readonly string[]>;
  /** ARN of a key by its id, ARN or alias; undefined when there is none. */
  key(name: string): Promise<string | undefined>;
  /** ARN of the key that a bucket encrypts with; undefined for S3's own keys. */
  keyOf(bucket: string): Promise<string | undefined>;
  /** Id of the route table that an association belongs to. */
  tableOf(association: string): Promise<string | undefined>;
}

/** A call whose context is only what the request itself tells. */
export function call(action: string, resource: string, context: Context = {}): Call {
  return { action, resource, context };
}

/** The context of a request that gives these tags to something. */
export function requesting(tags: Readonly<Record<string, string>>): Context {
  const entries = Object.entries(tags).map(([key, value]) => [`aws:requesttag/${key.toLowerCase()}`, [value]] as const);
  return { 'aws:requesttag/': [], ...Object.fromEntries(entries) };
}

/** Tags in a request of the query protocol, whose members begin with a prefix such as `Tags.member`. */
export function tagsAt(asked: URLSearchParams, prefix: string): Record<string, string> {
  const tags: Record<string, string> = {};
  for (let index = 1; ; index += 1) {
    const key = asked.get(`${prefix}.${index}.Key`);
    if (key === null) return tags;
    tags[key] = asked.get(`${prefix}.${index}.Value`) ?? '';
  }
}

/** The error for a request whose permissions are not played: the platform may not just let it pass. */
export function notPlayed(what: string): Error {
  return new Error(`nobody plays the permissions of ${what}: add it to test/support/aws/judge/calls`);
}
