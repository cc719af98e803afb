// What commands and the review both know about stacks with Terraform's provider `vault`.

/** The resource types that enable a secrets engine. */
export const MOUNT_TYPE = /^vault_(?:mount|\w+_secret_backend|database_secrets_mount)$/;

/** Whether destroying a resource of this type disables secrets engines, which deletes their data. */
export function holdsMounts(type: string): boolean {
  return MOUNT_TYPE.test(type) || type === 'vault_namespace';
}

/** A configuration stack cannot be planned unless this Terraform variable has the name of its environment. */
export const STACK_UNLOCK = 'TF_VAR_quorate_environment';

/**
 * The environment of `quorate exec`. Only a Terraform that Quorate runs or has checked gets it as {@link STACK_UNLOCK}, so
 * a script cannot apply a configuration stack unchecked.
 */
export const EXEC_ENVIRONMENT = 'QUORATE_EXEC_ENVIRONMENT';

/** The variable of a configuration stack in which `quorate exec` passes the ID of the cluster. */
export const CLUSTER_ID_VARIABLE = 'quorate_cluster_id';

/** Begins the name of the policy of an `Application`. */
export const APPLICATION_PREFIX = 'application-';
