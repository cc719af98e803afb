// What the configuration stack and `quorate login` both know about administrators.

export const ADMINISTRATORS = {
  /** The policy that allows everything. Identities have it, not tokens. */
  policy: 'cluster-administrators',
  /** Path of the auth method for passwords. */
  mount: 'userpass',
  /** Terraform name of the resources that exist once for each administrator. */
  resource: 'administrator',
  /** Terraform variable for the administrator whose password login runs a deploy. */
  variable: 'quorate_administrator',
  /** A user as JSON. No known password has a bcrypt hash of zero bits, so the user is locked until one is set. */
  lockedUser: `{"password_hash":"$2a$10$${'.'.repeat(53)}"}`,
} as const;

/** The file that lists an environment's administrators, relative to the project. */
export function administratorsFile(environment: string): string {
  return `stacks/administrators/${environment}.txt`;
}

/** The names in the text of that file. */
export function administratorNames(text: string): readonly string[] {
  return text.split(/[\r\n]/).flatMap((line) => line.replace(/#.*/, '').trim() || []);
}

/** Why one of these cannot be a user name; undefined if all can. Engines convert user names to lower case. */
export function usernameProblem(names: readonly string[]): string | undefined {
  const invalid = names.find((name) => !/^[a-z0-9]([a-z0-9_.-]{0,62}[a-z0-9])?$/.test(name));
  if (invalid === undefined) return undefined;
  return `${JSON.stringify(invalid)} is not a user name: use up to 64 lower-case letters and digits, with dots, dashes or underscores between them`;
}
