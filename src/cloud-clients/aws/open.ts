import type { Duplex } from 'node:stream';
import type { Account } from './account.js';
import type { AwsPlace } from './client-settings.js';
import type { Ec2 } from './ec2.js';
import type { Secrets, SecretsPlace } from './secrets.js';
import type { SigningKeys } from './signing-keys.js';
import type { ConnectEndpoint } from './tunnel.js';

// The clients of the AWS SDK are large: each is loaded only when its service is first used.

export async function openAccount(place: AwsPlace): Promise<Account> {
  const { SdkAccount } = await import('./sdk-account.js');
  return new SdkAccount(place);
}

/** Secrets Manager. */
export async function openSecrets(place: SecretsPlace): Promise<Secrets> {
  const { SdkSecrets } = await import('./sdk-secrets.js');
  return new SdkSecrets(place);
}

/** KMS keys, named by alias, id or ARN. */
export async function openSigningKeys(place: { region: string; endpoint?: string | undefined }): Promise<SigningKeys> {
  const { SdkSigningKeys } = await import('./sdk-signing-keys.js');
  return new SdkSigningKeys(place);
}

/**
 * Connects to port 22 of a machine through an EC2 Instance Connect endpoint.
 *
 * @param address private address of the machine
 * @throws QuorateError `QRT-AWS`
 */
export async function openTunnel(place: AwsPlace, endpoint: ConnectEndpoint, address: string): Promise<Duplex> {
  const { tunnelThrough } = await import('./sdk-tunnel.js');
  return await tunnelThrough(place, endpoint, address);
}

/** EC2 of one region. */
export async function openEc2(place: AwsPlace): Promise<Ec2> {
  const { SdkEc2 } = await import('./sdk-ec2.js');
  return new SdkEc2(place);
}
