import { existsSync, readFileSync } from 'node:fs';
import { TerraformOutput, type TerraformResource, TerraformVariable } from 'cdktf';
import { Construct } from 'constructs';
import { hexSha256, textOf } from '../../lib/index.js';
import { ADMINISTRATORS, administratorNames, administratorsFile, usernameProblem } from '../../schema/index.js';
import { Resource } from '../cloud/blocks.js';
import { pinned } from '../pinned.js';

/** Who administers a cluster. */
export interface AdministratorsProps {
  /** User names of those who log in with a password, at `auth/userpass`. @default none */
  readonly users?: readonly string[] | undefined;
  /** A group at an identity provider, and the `vault_jwt_auth_backend` whose role has a `groups_claim`. @default none */
  readonly group?: { readonly name: string; readonly backend: TerraformResource } | undefined;
  /** Paths in other policies that administrators have. Engines prefer such a rule to the one for `*`. @default none */
  readonly paths?: readonly string[];
}

const EVERYTHING = JSON.stringify(['create', 'read', 'update', 'patch', 'delete', 'list', 'sudo']);

/**
 * Named administrators, in a stack with Terraform's provider `vault`. Their rights belong to their identity, so their
 * tokens lose them with the deploy that removes them. Passwords never pass through Terraform.
 *
 * @throws Error for an invalid user name, or a group without a name
 * @example
 * new Administrators(this, 'administrators', { users: administratorsOf('prod') });
 */
export class Administrators extends Construct {
  constructor(scope: Construct, id: string, { users = [], group, paths = [] }: AdministratorsProps) {
    super(scope, id);
    const problem = usernameProblem(users);
    if (problem) throw new Error(`${this.node.path}: ${problem}`);
    if (group && !group.name.trim()) throw new Error(`${this.node.path}: group.name is empty`);
    const policy = this.resource('vault_policy', 'administrators', {
      name: ADMINISTRATORS.policy,
      policy: ['*', ...paths].map((path) => `path ${JSON.stringify(path)} { capabilities = ${EVERYTHING} }`).join('\n'),
    });
    const policies = [policy.getStringAttribute('name')];
    this.users(users, policies);
    if (group) this.group(group, policies);
  }

  private users(users: readonly string[], policies: readonly string[]): void {
    const { mount, resource: id, variable } = ADMINISTRATORS;
    const backend = this.resource('vault_auth_backend', mount, { type: 'userpass', path: mount });
    backend.addOverride('tune', [tune({ default_lease_ttl: '8h', max_lease_ttl: '8h' })]);
    // A deploy that removed its own login would fail half way, and could leave no login that is known to work.
    pinned(new TerraformVariable(this, variable, { type: 'string', default: '' }), variable);
    const listed = JSON.stringify([...users, '']);
    const forEach = `\${toset(compact(concat(${listed}, [var.${variable}])))}`;
    const notice = `format("%s keeps a password until this stack is deployed with another login", var.${variable})`;
    const value = `\${contains(${listed}, var.${variable}) ? null : ${notice}}`;
    pinned(new TerraformOutput(this, 'kept', { value }), 'administrator_kept');

    const name = `\${each.key}`;
    this.resource('vault_identity_entity', id, { for_each: forEach, name, policies });
    this.resource('vault_identity_entity_alias', id, {
      for_each: forEach,
      name,
      mount_accessor: backend.getStringAttribute('accessor'),
      canonical_id: `\${vault_identity_entity.${id}[each.key].id}`,
    });
    // After the alias: a login without one would create a second identity.
    const user = this.resource('vault_generic_endpoint', id, {
      for_each: forEach,
      path: `auth/${mount}/users/\${vault_identity_entity_alias.${id}[each.key].name}`,
      data_json: ADMINISTRATORS.lockedUser,
      ignore_absent_fields: true,
    });
    // Any update would lock the user again.
    user.lifecycle = { ignoreChanges: 'all' };
  }

  private group({ name, backend }: NonNullable<AdministratorsProps['group']>, policies: readonly string[]): void {
    // Another group must be another resource: a renamed one would keep its members.
    const id = `administrators-${hexSha256(name).slice(0, 8)}`;
    const group = this.resource('vault_identity_group', id, { name: id, type: 'external', policies });
    this.resource('vault_identity_group_alias', id, {
      name,
      mount_accessor: backend.getStringAttribute('accessor'),
      canonical_id: group.getStringAttribute('id'),
    });
    backend.addOverride('tune', [tune({})]);
  }

  private resource(type: string, id: string, values: Record<string, unknown>): TerraformResource {
    const resource = pinned(new Resource(this, type, id, values), id);
    // CDKTF drops it from the arguments.
    resource.addOverride('for_each', values['for_each']);
    return resource;
  }
}

/** Offers an auth method on the web UI's login page and to `quorate login`. In JSON, `tune` needs all its attributes. */
function tune(lifetimes: Record<string, string>): Record<string, unknown> {
  const unset = [
    ...['allowed_response_headers', 'passthrough_request_headers', 'token_type'],
    ...['audit_non_hmac_request_keys', 'audit_non_hmac_response_keys', 'default_lease_ttl', 'max_lease_ttl'],
  ];
  return { ...Object.fromEntries(unset.map((name) => [name, `\${null}`])), ...lifetimes, listing_visibility: 'unauth' };
}

/**
 * The names in `stacks/administrators/ENVIRONMENT.txt`, one per line; `#` starts a comment. There are none until
 * `quorate login ENVIRONMENT --bootstrap` has written that file.
 *
 * @throws Error for an invalid user name
 */
export function administratorsOf(environment: string): readonly string[] {
  const file = administratorsFile(environment);
  const names = existsSync(file) ? administratorNames(textOf(readFileSync(file), file)) : [];
  const problem = usernameProblem(names);
  if (problem) throw new Error(`${file}: ${problem}`);
  return names;
}
