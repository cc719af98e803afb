import { TerraformStack } from 'cdktf';
import { Construct } from 'constructs';
import * as z from 'zod';
import { APPLICATION_PREFIX } from '../../schema/index.js';
import { Resource } from '../cloud/blocks.js';
import { pinned } from '../pinned.js';
import { Login } from './login.js';
import type { WorkloadRoleProps } from './props.js';
import { findOrDeclare } from './shared.js';
import { ROLE_NAME } from './validate.js';

/** Properties of an application. */
export interface ApplicationProps extends WorkloadRoleProps {
  /**
   * Paths of the secrets that it may read, without the mount. A final `*` matches everything below, and `+` one segment.
   * @default none
   */
  readonly reads?: readonly string[];
  /**
   * Paths of the secrets that it may create and update, in the same form. That allows neither to read nor to delete them.
   * @default none
   */
  readonly writes?: readonly string[];
  /** How it logs in: at most one login of each kind. */
  readonly logins: readonly Login[];
  /**
   * An existing key-value engine of version 2.
   * @default `secret`, which is declared if the stack does not have it
   */
  readonly mount?: string;
}

/** The credentials of the configuration stack itself. */
const SET_UP = 'setup';

const secretPath = z
  .string()
  .regex(/^[\w.@-]+(\/([\w.@-]+|\+))*(\/\*)?$/, {
    error: "expected a path such as 'shop/db' or 'shop/*', without the mount. Its first segment has no wildcard",
  })
  .refine((path) => !/(^|\/)\.\.?(\/|$)/.test(path), 'expected no segment . or ..')
  .refine(
    (path) => !/^(secret\/|data\/)/.test(path),
    "expected a path without the mount and without data/, such as 'shop/*'",
  )
  .refine((path) => path.split('/')[0] !== SET_UP, `${SET_UP}/ has the credentials of the configuration stack`);

const application = z
  .looseObject({
    reads: z.array(secretPath).default([]),
    writes: z.array(secretPath).default([]),
    logins: z
      .array(z.custom<Login>((login) => login instanceof Login, 'expected a Login, such as Login.appRole()'))
      .min(1, 'expected a login')
      .refine((all) => new Set(all.map(({ method }) => method)).size === all.length, 'expected one login of each kind'),
    mount: z
      .string()
      .regex(/^[\w-]+(\/[\w-]+)*$/, 'expected the path of a mount, without slashes around it')
      .optional(),
  })
  .refine(({ reads, writes }) => reads.length + writes.length > 0, 'expected reads or writes');

/**
 * Gives an application its secrets: a policy, and a role of its name for each login. Declare it in a configuration stack,
 * after the cluster's stack, so that it can add what its logins need there.
 *
 * @example
 * new Application(config, 'shop', { reads: ['shop/*'], logins: [Login.awsRole(shopRole.arn)] });
 */
export class Application extends Construct {
  /** Name of its policy, for other roles; a token. */
  readonly policy: string;

  /** @throws Error when an option is unknown or invalid, or a login has no restriction */
  constructor(scope: Construct, id: string, props: ApplicationProps) {
    super(scope, id);
    const { reads, writes, logins, mount, ...token } = parse(id, props);
    const stack = TerraformStack.of(this);
    if (mount === undefined)
      findOrDeclare(stack, 'vault_mount', 'secret', { path: 'secret', type: 'kv', options: { version: '2' } });
    const rules = [...new Set([...reads, ...writes])].map((path) => {
      const capabilities = [
        ...(reads.includes(path) ? ['read'] : []),
        ...(writes.includes(path) ? ['create', 'update', 'patch'] : []),
      ];
      return `path "${mount ?? 'secret'}/data/${path}" { capabilities = ${JSON.stringify(capabilities)} }`;
    });
    const name = `${APPLICATION_PREFIX}${id}`;
    const policy = pinned(new Resource(this, 'vault_policy', name, { name, policy: rules.join('\n') }), name);
    this.policy = policy.getStringAttribute('name');
    for (const login of logins) login.bind(stack, id, { ...token, policies: [this.policy, ...(props.policies ?? [])] });
  }
}

/** The options of its tokens are checked by each login. */
function parse(id: string, props: ApplicationProps) {
  const { data, error } = application.safeParse(props);
  const problems = [
    ...(ROLE_NAME.test(id)
      ? []
      : ['its id is the name of its roles: expected lower-case letters, digits, dashes and underscores']),
    ...(error?.issues ?? []).map(({ path, message }) => `${[id, ...path].join('.')}: ${message}`),
  ];
  if (data && problems.length === 0) return data;
  throw new Error(`The application ${id} cannot be used: ${problems.join('; ')}`);
}
