import { randomUUID } from 'node:crypto';
import { setTimeout as wait } from 'node:timers/promises';
import {
  CreateSecretCommand,
  DeleteSecretCommand,
  GetSecretValueCommand,
  PutSecretValueCommand,
  paginateListSecrets,
  SecretsManagerClient,
  UpdateSecretVersionStageCommand,
} from '@aws-sdk/client-secrets-manager';
import { awsCodeOf, awsFailure } from './aws-error.js';
import { clientSettings } from './client-settings.js';
import type { Secrets, SecretsLocation, SecretValue } from './secrets.js';

const CURRENT = 'AWSCURRENT';
/** How long the name of a deleted secret may stay taken. */
const FREE_AGAIN_MS = 30_000;
const PAUSE_MS = 1_000;

export class SdkSecrets implements Secrets {
  readonly #client: SecretsManagerClient;

  constructor(private readonly location: SecretsLocation) {
    this.#client = new SecretsManagerClient(clientSettings(location));
  }

  async read(name: string): Promise<SecretValue | undefined> {
    return await this.#call(`read ${name}`, ['ResourceNotFoundException', 'InvalidRequestException'], async () => {
      const read = new GetSecretValueCommand({ SecretId: name, VersionStage: CURRENT });
      const { SecretBinary: body, VersionId: version } = await this.#client.send(read);
      if (body === undefined || version === undefined)
        throw new Error(`${name} holds no binary value: Quorate did not write it`);
      return { body, version };
    });
  }

  async create(name: string, body: Uint8Array): Promise<string | undefined> {
    const { kmsKeyId } = this.location;
    const request = { Name: name, SecretBinary: body, ...(kmsKeyId === null ? {} : { KmsKeyId: kmsKeyId }) };
    const end = performance.now() + FREE_AGAIN_MS;
    for (;;) {
      try {
        return (await this.#client.send(new CreateSecretCommand(request))).VersionId;
      } catch (error) {
        if (awsCodeOf(error) === 'ResourceExistsException') return undefined;
        // An earlier secret of this name is still being deleted.
        if (awsCodeOf(error) !== 'InvalidRequestException' || performance.now() > end)
          throw awsFailure(`create ${name}`, this.location.region, error);
        await wait(PAUSE_MS);
      }
    }
  }

  async replace(name: string, body: Uint8Array): Promise<string | undefined> {
    return await this.#call(`write ${name}`, ['ResourceNotFoundException', 'InvalidRequestException'], async () => {
      const put = new PutSecretValueCommand({ SecretId: name, SecretBinary: body });
      return (await this.#client.send(put)).VersionId;
    });
  }

  async replaceVersion(name: string, body: Uint8Array, version: string): Promise<string | undefined> {
    const none = ['ResourceNotFoundException', 'InvalidRequestException', 'InvalidParameterException'];
    return await this.#call(`write ${name}`, none, async () => {
      // Under a label of its own the new value is stored, but is not the current one yet.
      const draft = `draft-${randomUUID()}`;
      const put = new PutSecretValueCommand({ SecretId: name, SecretBinary: body, VersionStages: [draft] });
      const { VersionId: made } = await this.#client.send(put);
      const move = { SecretId: name, VersionStage: CURRENT, MoveToVersionId: made, RemoveFromVersionId: version };
      try {
        await this.#client.send(new UpdateSecretVersionStageCommand(move));
        return made;
      } finally {
        const forget = { SecretId: name, VersionStage: draft, RemoveFromVersionId: made };
        await this.#client.send(new UpdateSecretVersionStageCommand(forget)).catch(() => undefined);
      }
    });
  }

  async remove(name: string): Promise<void> {
    const gone = ['ResourceNotFoundException', 'InvalidRequestException'];
    await this.#call(`remove ${name}`, gone, async () => {
      await this.#client.send(new DeleteSecretCommand({ SecretId: name, ForceDeleteWithoutRecovery: true }));
    });
  }

  async list(prefix: string): Promise<string[]> {
    const found: string[] = [];
    const query = prefix === '' ? {} : { Filters: [{ Key: 'name' as const, Values: [prefix] }] };
    await this.#call('list the secrets', [], async () => {
      for await (const { SecretList = [] } of paginateListSecrets({ client: this.#client }, query)) {
        found.push(...SecretList.flatMap(({ Name = '', DeletedDate }) => (DeletedDate ? [] : [Name])));
      }
    });
    return found.filter((name) => name.startsWith(prefix));
  }

  /** @param none error codes that mean: there is no such secret, or not any more. The result is then undefined. */
  async #call<T>(action: string, none: readonly string[], work: () => Promise<T | undefined>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      if (none.includes(awsCodeOf(error) ?? '')) return undefined;
      throw awsFailure(action, this.location.region, error);
    }
  }
}
