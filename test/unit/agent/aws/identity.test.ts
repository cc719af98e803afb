import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { onAws } from '../../../../src/agent/aws/identity.js';
import { identityServer } from '../../../../src/engine/cloud-identity.js';

const HOUR_MS = 3_600_000;
const ROLE = 'arn:aws:iam::123456789012:role/engine';

/** AWS roles that give credentials for an hour, or cannot be reached. */
class Account {
  now = Date.now();
  isAway = false;
  readonly asked: string[] = [];

  readonly assume = async (role: string, session: string) => {
    if (this.isAway) throw new Error('nobody answers');
    this.asked.push(`${role} ${session}`);
    const expiration = new Date(this.now + HOUR_MS);
    return { accessKeyId: `key-${this.asked.length}`, secretAccessKey: 's', sessionToken: 't', expiration };
  };
}

const identityIn = (account: Account) =>
  onAws(
    ROLE,
    'a-1a2b3c4d',
    async () => account,
    () => account.now,
  );

/** Asks for the credentials at a time, as the engine does. */
function credentialsIn(account: Account) {
  const identity = identityIn(account);
  return (now: number) => {
    account.now = now;
    return identity.answerEngine({ url: '/engine' } as never);
  };
}

describe('engine credentials', () => {
  it('are requested in the name of the machine, and kept until shortly before they expire', async () => {
    const account = new Account();
    const credentials = credentialsIn(account);
    await credentials(account.now);
    expect(await credentials(account.now + HOUR_MS / 2)).toMatchObject({ AccessKeyId: 'key-1' });
    account.now += HOUR_MS / 2 - 60_000;
    expect(await credentials(account.now)).toMatchObject({ AccessKeyId: 'key-2' });
    expect(account.asked).toEqual([`${ROLE} a-1a2b3c4d`, `${ROLE} a-1a2b3c4d`]);
  });

  it('are used until they expire while no new ones can be fetched, and no longer', async () => {
    const account = new Account();
    const credentials = credentialsIn(account);
    const begin = account.now;
    await credentials(begin);
    account.isAway = true;
    expect(await credentials(begin + HOUR_MS - 1)).toMatchObject({ AccessKeyId: 'key-1' });
    await expect(credentials(begin + HOUR_MS)).rejects.toThrow('nobody answers');
  });
});

describe('the credentials server', () => {
  const account = new Account();
  const warnings: string[] = [];
  const server = identityServer(identityIn(account), (reason) => warnings.push(reason));
  let url: string;

  beforeAll(async () => {
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
    url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  afterAll(() => void server.close());

  it('answers 503 and logs a warning while it has no credentials', async () => {
    account.isAway = true;
    expect((await fetch(`${url}/engine`)).status).toBe(503);
    expect(warnings).toEqual(['nobody answers']);
    account.isAway = false;
  });

  it('answers in the format that the AWS SDKs expect', async () => {
    expect(await (await fetch(`${url}/engine`)).json()).toEqual({
      AccessKeyId: 'key-1',
      SecretAccessKey: 's',
      Token: 't',
      Expiration: new Date(account.now + HOUR_MS).toISOString(),
    });
    expect((await fetch(`${url}/`)).status).toBe(404);
  });
});
