import { Construct } from 'constructs';
import * as z from 'zod';
import type { GitHubLoginProps, GitHubRoleProps, GitLabLoginProps, GitLabRoleProps } from './props.js';
import { type AddRole, jwtLogin } from './resources.js';
import {
  COMMAS,
  jobRef,
  jobRole,
  loginWith,
  numericId,
  validated,
  validRole,
  withoutCommas,
  workflowFile,
} from './validate.js';

const gitHubRole = jobRole
  .safeExtend({
    repositoryId: numericId('that `gh api repos/OWNER/NAME --jq .id` prints'),
    ref: jobRef,
    workflow: workflowFile.optional(),
  })
  .refine(withoutCommas, COMMAS);

/**
 * Lets jobs of GitHub Actions log in at `auth/ID` with their OIDC token. The stack needs the provider `vault`.
 *
 * @example
 * new GitHubLogin(stack, 'github', {
 *   audience: 'vault-prod',
 *   roles: { deploy: { repositoryId: 74, ref: 'refs/heads/main', policies: ['app-secrets'] } },
 * });
 */
export class GitHubLogin extends Construct {
  /** URL of the issuer of the tokens. */
  readonly issuer: string;
  readonly #addRole: AddRole<z.infer<typeof gitHubRole>>;

  /** @throws Error when an option is unknown or invalid, or a role is not bound to one repository and a ref */
  constructor(scope: Construct, id: string, props: GitHubLoginProps) {
    super(scope, id);
    const login = validated(id, loginWith(gitHubRole), props);
    this.issuer = login.issuer ?? 'https://token.actions.githubusercontent.com';
    this.#addRole = jwtLogin(this, {
      ...login,
      issuer: this.issuer,
      userClaim: 'repository_id',
      logged: ['repository', 'ref', 'run_id'],
      boundClaims: ({ repositoryId, ref, environment, workflow }) => ({
        repository_id: repositoryId,
        ref,
        environment,
        // No part of a ref begins with a dot, so no branch can imitate the file.
        workflow_ref: workflow && `*/.github/workflows/${workflow}@*`,
      }),
    });
  }

  /** Declares one more role. @throws Error as the constructor */
  addRole(name: string, role: GitHubRoleProps): void {
    this.#addRole(name, validRole(this, name, gitHubRole, role));
  }
}

const gitLabRole = jobRole
  .safeExtend({
    projectId: numericId("in the project's general settings"),
    ref: jobRef.optional(),
    protectedOnly: z.boolean().optional(),
  })
  .refine(
    ({ ref, protectedOnly }) => ref !== undefined || protectedOnly,
    "expected ref or protectedOnly: true. To admit everybody who can push a branch, write ref: 'refs/*'",
  )
  .refine(withoutCommas, COMMAS);

/**
 * Lets jobs of GitLab CI log in at `auth/ID` with an ID token. The stack needs the provider `vault`.
 *
 * @example
 * new GitLabLogin(stack, 'gitlab', {
 *   audience: 'vault-prod',
 *   roles: { deploy: { projectId: 20, protectedOnly: true, policies: ['app-secrets'] } },
 * });
 */
export class GitLabLogin extends Construct {
  /** URL of the issuer of the tokens. */
  readonly issuer: string;
  readonly #addRole: AddRole<z.infer<typeof gitLabRole>>;

  /** @throws Error when an option is unknown or invalid, or a role is not bound to one project and its refs */
  constructor(scope: Construct, id: string, props: GitLabLoginProps) {
    super(scope, id);
    const login = validated(id, loginWith(gitLabRole), props);
    this.issuer = login.issuer?.replace(/\/$/, '') ?? 'https://gitlab.com';
    this.#addRole = jwtLogin(this, {
      ...login,
      issuer: this.issuer,
      userClaim: 'project_id',
      logged: ['project_path', 'ref', 'job_id'],
      boundClaims: ({ projectId, ref, environment, protectedOnly }) => ({
        project_id: projectId,
        // The claim `ref` is the same for a branch and a tag of one name.
        ref_path: ref,
        ref_protected: protectedOnly ? 'true' : undefined,
        environment,
      }),
    });
  }

  /** Declares one more role. @throws Error as the constructor */
  addRole(name: string, role: GitLabRoleProps): void {
    this.#addRole(name, validRole(this, name, gitLabRole, role));
  }
}
