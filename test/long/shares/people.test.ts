import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { Holders, threePeople } from '../../support/labs/holders.js';
import { Lab } from '../../support/labs/lab.js';
import { ENGINES } from '../../support/labs/openbao.js';
import { type Person, stackFor } from '../../support/labs/people.js';

describe.each(ENGINES)('a cluster whose shares are with people, %s', (engine) => {
  let people: readonly Person[];
  let binary: string;
  let lab: Lab;
  let holders: Holders;

  const main = (name: string, seal = 'Seal.shamir()') => stackFor(name, people, binary, seal, engine);
  const change = (seal: string) => writeFileSync(path.join(lab.dir, 'stacks', 'main.ts'), main(lab.environment, seal));
  const take = async () => {
    const taken = await holders.quorate('snapshot', 'take', lab.environment, '--json');
    return z.object({ id: z.string() }).parse(JSON.parse(taken.stdout)).id;
  };
  const kind = async () => JSON.parse((await holders.quorate('keys', 'status', lab.environment, '--json')).stdout).kind;

  beforeAll(async () => {
    ({ people, binary } = await threePeople());
    lab = Lab.create({ label: 'holders', main });
    holders = new Holders(lab, people);
    await holders.found(binary);
  });
  afterAll(async () => {
    await holders.access.close();
    await lab.remove();
  });

  test('a snapshot from before a rekey needs the shares of that time', async () => {
    const id = await take();
    expect(await holders.oneByOne(['keys', 'rekey'])).toMatchObject({ made: true });
    expect(await holders.oneByOne(['keys', 'verify'], 'pending')).toMatchObject({ proven: true });
    const plan = await holders.quorate('restore', lab.environment, '--snapshot', id, '--plan');
    expect(plan.text).toContain('2 of the shares from that time are needed, which are held by');
    const restored = await holders.quorate('restore', lab.environment, '--snapshot', id);
    expect(restored).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-UNSEAL-NEEDED') });
    expect(await holders.entry()).toMatchObject({ generation: 'initial', former: [{ shares: 3 }] });
    holders.access.cluster.logins.forget();
    await holders.untilOpen(() => holders.deploy());
    await holders.proven('after a restore');
  });

  test('a restore needs shares only if standbys have to restart', async () => {
    const id = await take();
    const restore = () => holders.quorate('restore', lab.environment, '--snapshot', id);
    expect(await holders.untilOpen(restore)).toBe(engine === 'openbao' ? 1 : 0);
    await holders.proven('after another restore');
    if (engine === 'vault') return;
    // The leader finds standbys healthy only seconds after they were unsealed. They have old data in memory all the same.
    const refused = /QRT-UNSEAL-NEEDED: the snapshot is restored; \S+ and \S+ had old data in memory/;
    expect((await restore()).text).toMatch(refused);
    await holders.unseal();
    expect((await restore()).text).toMatch(refused);
    expect(await holders.untilOpen(() => holders.deploy())).toBe(1);
    await holders.proven('after two restores in a row');
  });

  test('a restore drill is refused with an alternative, because nobody could unseal the copy', async () => {
    const refused = await holders.quorate('drill', 'restore', lab.environment);
    expect(refused).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-SHARE-NEEDED') });
    expect(refused.text).toContain('quorate snapshot verify');
  });

  test('a change to an auto-seal needs their shares, which then become recovery shares', async () => {
    change('Seal.transit()');
    const came = await holders.untilOpen(() => holders.deploy());
    console.info(`to transit: people came ${came} times`);
    expect(await lab.status()).toMatchObject({ seal: { type: 'transit' } });
    await holders.proven('sealed by transit');
    expect(await kind()).toBe('recovery');
    expect(await holders.oneByOne(['keys', 'verify'])).toMatchObject({ of: 'shares in force', proven: true });
  });

  test('a change back to Shamir makes them unseal shares again', async () => {
    change('Seal.shamir().after(Seal.transit())');
    const came = await holders.untilOpen(() => holders.deploy());
    console.info(`to shamir: people came ${came} times`);
    expect(await lab.status()).toMatchObject({ seal: { type: 'shamir' } });
    await holders.proven('sealed by shares');
    expect(await kind()).toBe('unseal');
    expect(await holders.oneByOne(['keys', 'verify'])).toMatchObject({ of: 'shares in force', proven: true });
  });
});
