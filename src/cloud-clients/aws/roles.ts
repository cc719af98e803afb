import { awsFailure } from './aws-error.js';
import { type AwsLocation, clientSettings } from './client-settings.js';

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

export async function openRoles(location: AwsLocation): Promise<Roles> {
  const { AssumeRoleCommand, STSClient } = await import('@aws-sdk/client-sts');
  const client = new STSClient(clientSettings(location));
  return {
    async assume(role, session) {
      try {
        const { Credentials } = await client.send(new AssumeRoleCommand({ RoleArn: role, RoleSessionName: session }));
        const {
          AccessKeyId: accessKeyId,
          SecretAccessKey: secretAccessKey,
          SessionToken,
          Expiration,
        } = Credentials ?? {};
        if (!accessKeyId || !secretAccessKey || !SessionToken || !Expiration)
          throw new Error('expected credentials, received none');
        return { accessKeyId, secretAccessKey, sessionToken: SessionToken, expiration: Expiration };
      } catch (error) {
        throw awsFailure(`take on ${role}`, location.region, error);
      }
    },
  };
}
