/** What a workload gets when it logs in. */
export interface WorkloadRoleProps {
  /**
   * Names of the policies of its token, in addition to `default`. Synthesis fails for one that the app does not declare.
   * @default none
   */
  readonly policies?: readonly string[];
  /**
   * Names of further policies, which the cluster has from elsewhere.
   * @default none
   */
  readonly existingPolicies?: readonly string[];
  /**
   * How long the token is valid: a whole number and s, m, h or d.
   * @default '1h'
   */
  readonly ttl?: string;
  /**
   * How long renewals can keep the token and its leases valid, in the same form.
   * @default `ttl`
   */
  readonly maxTtl?: string;
}

/** What all logins of workloads have in common. */
export interface WorkloadLoginProps {
  /**
   * The claim `aud` that tokens must have, for example `vault-prod`. Use it for this cluster only: any other service
   * that receives such a token could log in with it.
   */
  readonly audience: string;
  /**
   * CA certificate (PEM) of the issuer or API server.
   * @default the CAs that the nodes' system trusts
   */
  readonly ca?: string;
}

/** Which jobs of a repository or project may use a role. */
export interface JobRoleProps extends WorkloadRoleProps {
  /**
   * The deployment environment of the job. `*` matches any text.
   * @default any, or none
   */
  readonly environment?: string;
}

/** Binds a GitHub repository to policies. */
export interface GitHubRoleProps extends JobRoleProps {
  /** What `gh api repos/OWNER/NAME --jq .id` prints. Unlike a name, it never passes to another repository. */
  readonly repositoryId: number;
  /** The branch or tag of the job, or several, for example `refs/heads/main` or `refs/tags/v*`. `refs/*` admits all. */
  readonly ref: string | readonly string[];
  /**
   * The file in `.github/workflows` that started the run, for example `deploy.yml`.
   * @default any
   */
  readonly workflow?: string;
}

/** Properties of the login for GitHub Actions. */
export interface GitHubLoginProps extends WorkloadLoginProps {
  /** The roles, by the name with which jobs log in. */
  readonly roles: Readonly<Record<string, GitHubRoleProps>>;
  /**
   * For GitHub Enterprise Server, `https://HOST/_services/token`.
   * @default 'https://token.actions.githubusercontent.com'
   */
  readonly issuer?: string;
}

/** Binds a GitLab project to policies. */
export interface GitLabRoleProps extends JobRoleProps {
  /** The project ID in the project's general settings. Unlike a path, it never passes to another project. */
  readonly projectId: number;
  /**
   * The branch or tag of the job, or several, for example `refs/heads/main` or `refs/tags/v*`. `refs/*` admits all.
   * @default every protected one; required without `protectedOnly`
   */
  readonly ref?: string | readonly string[];
  /**
   * Whether only jobs of protected branches and tags may log in.
   * @default false
   */
  readonly protectedOnly?: boolean;
}

/** Properties of the login for GitLab CI. */
export interface GitLabLoginProps extends WorkloadLoginProps {
  /** The roles, by the name with which jobs log in. */
  readonly roles: Readonly<Record<string, GitLabRoleProps>>;
  /**
   * URL of the GitLab instance.
   * @default 'https://gitlab.com'
   */
  readonly issuer?: string;
}

/** Binds a Kubernetes service account to policies. */
export interface KubernetesRoleProps extends WorkloadRoleProps {
  /** Namespace of the service account, without wildcards. */
  readonly namespace: string;
  /** Name of the service account, without wildcards. */
  readonly serviceAccount: string;
  /**
   * Its `metadata.uid`. Requires `issuer`: the auth method `kubernetes` binds only names.
   * @default any: a service account that is created again under the same name can log in
   */
  readonly uid?: string;
}

/** Properties of the login for one Kubernetes cluster. Set either `issuer` or `host`. */
export interface KubernetesLoginProps extends WorkloadLoginProps {
  /** The roles, by the name with which pods log in. */
  readonly roles: Readonly<Record<string, KubernetesRoleProps>>;
  /**
   * The issuer of service account tokens, if it serves its keys without a login. Nothing secret is stored, but the
   * token of a deleted pod is accepted until it expires.
   * @default none
   */
  readonly issuer?: string;
  /**
   * URL of the API server, which then reviews every token. Requires `ca`, and a token with the role
   * `system:auth-delegator` as the key `token` of `secret/setup/ID`, where ID is that of the construct.
   * @default none
   */
  readonly host?: string;
  /**
   * Version of that secret. Raise it to send a new token.
   * @default 1
   */
  readonly secretVersion?: number;
}

/** Properties of the login for IAM roles. */
export interface AwsLoginProps {
  /**
   * Region of the STS endpoint that verifies logins. Clients have to sign for the same.
   * @default that of a cluster on AWS, else `us-east-1`
   */
  readonly region?: string;
}

/** Binds an IAM role to policies. */
export interface AwsRoleProps extends WorkloadRoleProps {
  /** ARNs of IAM roles, without wildcards. They may be tokens. */
  readonly roleArns: readonly string[];
}
