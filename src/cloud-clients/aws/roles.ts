/** Temporary credentials of a role. */
export interface RoleCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string;
  readonly expiration: Date;
}

/** IAM roles of an account. Methods throw QuorateError `QRT-AWS`. */
export interface Roles {
  /** Assumes a role. @param session name under which the account's log shows what is done with the role */
  assume(role: string, session: string): Promise<RoleCredentials>;
}
