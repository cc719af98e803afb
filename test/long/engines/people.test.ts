import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Holders, threePeople } from '../../support/labs/holders.js';
import { Lab } from '../../support/labs/lab.js';
import { NumberedWrites } from '../../support/labs/numbered-writes.js';
import { type Person, stackFor } from '../../support/labs/people.js';

describe('a move from Vault to OpenBao of a cluster whose shares are with people', () => {
  let people: readonly Person[];
  let binary: string;
  let lab: Lab;
  let holders: Holders;

  const change = (allowed: boolean) => {
    const stack = stackFor(lab.environment, people, binary, 'Seal.shamir()', 'openbao');
    const props = `deletionProtection: false, allowUnknownVersionPair: ${allowed},`;
    writeFileSync(path.join(lab.dir, 'stacks', 'main.ts'), stack.replace('deletionProtection: false,', props));
  };

  beforeAll(async () => {
    ({ people, binary } = await threePeople());
    lab = Lab.create({ label: 'moved', main: (name) => stackFor(name, people, binary, 'Seal.shamir()') });
    holders = new Holders(lab, people);
    await holders.found(binary);
  });
  afterAll(async () => {
    await holders.access.close();
    await lab.remove();
  });

  test('is refused at first, because nobody could unseal the copy that has to prove it', async () => {
    const before = await holders.status();
    change(false);
    const refused = await holders.deploy();
    expect(refused.exitCode).not.toBe(0);
    expect(refused.text).toContain('allowUnknownVersionPair');
    expect((await holders.status()).leader).toBe(before.leader);
  });

  test('takes their shares for the new nodes, and loses no acknowledged write', async ({ annotate }) => {
    const before = await holders.status();
    change(true);
    const address = before.load_balancer?.address ?? '';
    const client = await holders.asRoot();
    const writes = new NumberedWrites(holders.access, address, 0, async () => client);
    const came = await holders.untilOpen(() => holders.deploy());
    await writes.stop();
    annotate(`people came ${came} times, the longest write gap was ${Math.round(writes.longestGap)} ms`);
    expect(writes.acknowledged.length).toBeGreaterThan(50);
    expect(await writes.lost()).toEqual([]);
    expect(await holders.status()).toMatchObject({ cluster_id: before.cluster_id, engine: { name: 'openbao' } });
    await holders.proven('after the move');
  });
});
