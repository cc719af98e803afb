import { type TerraformResource, TerraformStack } from 'cdktf';
import type { Construct } from 'constructs';
import { Resource } from '../cloud/blocks.js';
import { pinned } from '../pinned.js';
import { AwsLogin } from './aws.js';
import { GitHubLogin, GitLabLogin } from './ci.js';
import { KubernetesLogin } from './kubernetes.js';
import { clusterIdIn, hostOf } from './needs.js';
import type { GitHubRoleProps, GitLabRoleProps, KubernetesRoleProps, WorkloadRoleProps } from './props.js';
import { roleValues } from './resources.js';
import { findOrDeclare } from './shared.js';
import { validRole, workloadRole } from './validate.js';

/** Where the tokens of an application come from, if it is the first one of its stack with that kind of login. */
export interface IssuerProps {
  /**
   * URL of the issuer.
   * @default github.com's or gitlab.com's. Kubernetes needs it, unless the stack has its own login at `auth/kubernetes`
   */
  readonly issuer?: string;
  /**
   * Its CA certificate (PEM). The nodes are then expected to have a route to it.
   * @default the CAs that the nodes' system trusts
   */
  readonly ca?: string;
}

/** The jobs of GitHub Actions that may log in. */
export interface GitHubJobProps extends Omit<GitHubRoleProps, keyof WorkloadRoleProps>, IssuerProps {}
/** The jobs of GitLab CI that may log in. */
export interface GitLabJobProps extends Omit<GitLabRoleProps, keyof WorkloadRoleProps>, IssuerProps {}
/** The pods that may log in. */
export interface KubernetesPodProps extends Omit<KubernetesRoleProps, keyof WorkloadRoleProps>, IssuerProps {}

type Bind = (stack: TerraformStack, name: string, token: WorkloadRoleProps) => void;

/**
 * A way in which an `Application` logs in. Its role has the application's name. Applications share the auth method of
 * each kind, whose audience is the cluster's ID unless the stack has declared that method before.
 *
 * @example
 * Login.awsRole(shopRole.arn);
 * Login.github({ repositoryId: 74, ref: ['refs/heads/main', 'refs/tags/v*'], workflow: 'deploy.yml' });
 */
export class Login {
  /** These IAM roles log in at `auth/aws`. */
  static awsRole(...roleArns: readonly string[]): Login {
    return new Login('aws', (stack, name, token) => {
      const method = (stack.node.tryFindChild('aws') as AwsLogin | undefined) ?? new AwsLogin(stack, 'aws');
      assertMethod(method, AwsLogin).addRole(name, { ...token, roleArns });
    });
  }

  /** Jobs of one repository log in at `auth/github`. */
  static github({ issuer, ca, ...job }: GitHubJobProps): Login {
    return new Login('github', (stack, name, token) => {
      methodIn(stack, 'github', GitHubLogin, { issuer, ca }).addRole(name, { ...job, ...token });
    });
  }

  /** Jobs of one project log in at `auth/gitlab`. */
  static gitlab({ issuer, ca, ...job }: GitLabJobProps): Login {
    return new Login('gitlab', (stack, name, token) => {
      methodIn(stack, 'gitlab', GitLabLogin, { issuer, ca }).addRole(name, { ...job, ...token });
    });
  }

  /** Pods of one service account log in at `auth/kubernetes`. */
  static kubernetes({ issuer, ca, ...pod }: KubernetesPodProps): Login {
    return new Login('kubernetes', (stack, name, token) => {
      methodIn(stack, 'kubernetes', KubernetesLogin, { issuer, ca }).addRole(name, { ...pod, ...token });
    });
  }

  /** It logs in at `auth/approle`, with a secret ID that an administrator creates, valid once and for ten minutes. */
  static appRole(): Login {
    return new Login('approle', (stack, name, token) => {
      const backend = findOrDeclare(stack, 'vault_auth_backend', 'approle', { type: 'approle', path: 'approle' });
      declareAppRole(backend, name, token);
    });
  }

  private constructor(
    /** The path of its auth method. */
    readonly method: string,
    /** @internal */
    readonly bind: Bind,
  ) {}
}

function declareAppRole(backend: TerraformResource, name: string, token: WorkloadRoleProps): void {
  const role = validRole({ node: { id: 'approle' } }, name, workloadRole, token);
  const values = { ...roleValues(backend, name, role), secret_id_num_uses: 1, secret_id_ttl: 600 };
  const id = `approle_${name}`;
  pinned(new Resource(TerraformStack.of(backend), 'vault_approle_auth_backend_role', id, values), id);
}

type IssuerMethod<T> = new (
  scope: Construct,
  id: string,
  props: { audience: string; roles: Record<string, never> },
) => T;

function methodIn<T extends Construct & { readonly issuer: string | undefined }>(
  stack: TerraformStack,
  path: string,
  kind: IssuerMethod<T>,
  { issuer, ca }: { readonly issuer: string | undefined; readonly ca: string | undefined },
): T {
  const given = { ...(issuer !== undefined && { issuer }), ...(ca !== undefined && { ca }) };
  const existing = stack.node.tryFindChild(path);
  const method = existing
    ? assertMethod(existing, kind)
    : new kind(stack, path, { audience: clusterIdIn(stack), roles: {}, ...given });
  if (issuer !== undefined && method.issuer?.replace(/\/$/, '') !== issuer.replace(/\/$/, '')) {
    throw new Error(
      `auth/${path} trusts ${method.issuer ?? 'an API server'}, and cannot trust ${issuer} too: declare a second ${kind.name}, and give its role the application's policy`,
    );
  }
  if (!existing && method.issuer !== undefined && ca === undefined) hostOf(stack)?.reachInternet();
  return method;
}

function assertMethod<T>(construct: Construct, kind: abstract new (...args: never[]) => T): T {
  if (construct instanceof kind) return construct;
  throw new Error(
    `${construct.node.path} is no ${kind.name}: give it another id, because applications log in at auth/${construct.node.id}`,
  );
}
