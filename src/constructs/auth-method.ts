import { authMethod, authPath, secondsOf } from '../schema/index.js';

/** An auth method that the cluster enables. To configure it and its roles, use the Terraform provider for Vault. */
export interface AuthMethodProps {
  /** Type as in `vault auth enable`: `approle`, `userpass`, `jwt`, `oidc` … */
  readonly type: string;
  /**
   * Description, as `vault auth list` shows it.
   * @default none
   */
  readonly description?: string;
  /**
   * How long a token from this method is valid by default: a whole number and s, m, h or d.
   * @default the engine's default
   */
  readonly defaultLeaseTtl?: string;
  /**
   * How long a token from this method can be valid at most, in the same form.
   * @default the engine's maximum
   */
  readonly maxLeaseTtl?: string;
}

/** An auth method in the form that `quorate_cluster` takes: lease times in seconds, 0 for the engine's own. */
export interface AuthMethod {
  readonly type: string;
  readonly description: string;
  readonly defaultLeaseTtl: number;
  readonly maxLeaseTtl: number;
}

/** @throws Error when a path, a type or a lease time is invalid. */
export function authMethodsOf(methods: Readonly<Record<string, AuthMethodProps>>): Record<string, AuthMethod> {
  return Object.fromEntries(
    Object.entries(methods).map(([path, { type, description = '', defaultLeaseTtl, maxLeaseTtl }]) => {
      const [usual, longest] = [leaseOf(path, defaultLeaseTtl), leaseOf(path, maxLeaseTtl)];
      const method = { type, description, default_lease_ttl: usual, max_lease_ttl: longest };
      const wrong = authPath.safeParse(path).error ?? authMethod.safeParse(method).error;
      if (wrong) throw new Error(`The auth method '${path}': ${wrong.issues.map(({ message }) => message).join('; ')}`);
      return [path, { type, description, defaultLeaseTtl: usual, maxLeaseTtl: longest }];
    }),
  );
}

function leaseOf(path: string, text: string | undefined): number {
  if (text === undefined) return 0;
  const seconds = secondsOf(text);
  if (seconds >= 1) return seconds;
  throw new Error(`The auth method '${path}': a lease is a time such as '30m' or '8h', received '${text}'`);
}
