// What the logins of a configuration stack need of its cluster, if the same app declares that.
import { TerraformStack, TerraformVariable } from 'cdktf';
import type { Construct } from 'constructs';
import { CLUSTER_ID_VARIABLE } from '../../schema/index.js';
import { pinned } from '../pinned.js';

/** A cluster, as its logins see it. @internal */
export interface LoginHost {
  /** Names of the policies that its own stack declares. */
  readonly policies: readonly string[];
  /** Of a cluster on AWS. */
  readonly awsRegion: string | undefined;
  /** For an auth method that Vault has built in, and OpenBao as a plugin of the image. */
  hasAuthMethod(name: string): boolean;
  /** Lets the nodes reach a public issuer, or STS. */
  reachInternet(): void;
}

const HOSTS = new WeakMap<TerraformStack, LoginHost>();

/** @internal */
export function offerToLogins(cluster: Construct, host: LoginHost): void {
  HOSTS.set(TerraformStack.of(cluster), host);
}

/** The cluster that this stack configures; undefined unless the app has declared it by now. @internal */
export function hostOf(scope: Construct): LoginHost | undefined {
  const environment = environmentOf(TerraformStack.of(scope));
  const stack = stacksOf(scope).find(({ node }) => node.id === environment);
  return stack && HOSTS.get(stack);
}

/** The stacks of the app that configure the same cluster as this one, which is among them. @internal */
export function siblingsOf(stack: TerraformStack): TerraformStack[] {
  return stacksOf(stack).filter((other) => environmentOf(other) === environmentOf(stack));
}

function stacksOf(scope: Construct): TerraformStack[] {
  return scope.node.root.node.findAll().filter(TerraformStack.isStack);
}

/** A configuration stack names it only in the validation of this variable. */
function environmentOf(stack: TerraformStack): string | undefined {
  const variable = stack.node.tryFindChild('quorate_environment') as TerraformVariable | undefined;
  return /"(.+)"/.exec(String(variable?.validation?.[0]?.condition))?.[1];
}

/** A token for the ID of the cluster, which `quorate exec` passes to the stack. @internal */
export function clusterIdIn(scope: Construct): string {
  const stack = TerraformStack.of(scope);
  if (!stack.node.tryFindChild(CLUSTER_ID_VARIABLE)) {
    const variable = pinned(
      new TerraformVariable(stack, CLUSTER_ID_VARIABLE, { type: 'string', default: '' }),
      CLUSTER_ID_VARIABLE,
    );
    variable.addValidation({
      condition: `\${var.${CLUSTER_ID_VARIABLE} != ""}`,
      errorMessage:
        'Logins are bound to the ID of the cluster. Put "npx quorate exec ENV --" directly before the command.',
    });
  }
  return `\${var.${CLUSTER_ID_VARIABLE}}`;
}
