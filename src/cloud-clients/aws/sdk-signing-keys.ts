import { createHash } from 'node:crypto';
import { GetPublicKeyCommand, KMSClient, SignCommand } from '@aws-sdk/client-kms';
import { awsFailure } from './aws-error.js';
import { type AwsLocation, clientSettings } from './client-settings.js';

/** KMS hashes messages of up to this many bytes itself. A certificate with many names is longer. */
const LONGEST_MESSAGE = 4096;

/** Signing keys that never leave KMS. Methods throw QuorateError `QRT-AWS`. */
export class SdkSigningKeys {
  readonly #client: KMSClient;

  constructor(private readonly location: AwsLocation) {
    this.#client = new KMSClient(clientSettings(location));
  }

  /** The public half of an existing key, as SubjectPublicKeyInfo in DER. */
  async publicKey(name: string): Promise<Uint8Array> {
    return await this.#call(`read the public key of ${name}`, async () => {
      const { PublicKey } = await this.#client.send(new GetPublicKeyCommand({ KeyId: name }));
      if (PublicKey === undefined) throw new Error('expected a key of type ECC_NIST_P256, received none');
      return PublicKey;
    });
  }

  /** ECDSA over the SHA-256 of these bytes, in DER. */
  async sign(name: string, bytes: Uint8Array): Promise<Uint8Array> {
    const message =
      bytes.length > LONGEST_MESSAGE
        ? ({ Message: createHash('sha256').update(bytes).digest(), MessageType: 'DIGEST' } as const)
        : ({ Message: bytes, MessageType: 'RAW' } as const);
    const request = { KeyId: name, ...message, SigningAlgorithm: 'ECDSA_SHA_256' } as const;
    return await this.#call(`sign with ${name}`, async () => {
      const { Signature } = await this.#client.send(new SignCommand(request));
      if (Signature === undefined) throw new Error('KMS answered without a signature');
      return Signature;
    });
  }

  async #call<T>(action: string, work: () => Promise<T>): Promise<T> {
    return await work().catch((error: unknown) => {
      throw awsFailure(action, this.location.region, error);
    });
  }
}
