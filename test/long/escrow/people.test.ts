import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { snapshotManifest } from '../../../src/schema/index.js';
import { Holders, threePeople } from '../../support/labs/holders.js';
import { Lab } from '../../support/labs/lab.js';
import { type Person, stackFor } from '../../support/labs/people.js';
import { processesBelow } from '../../support/labs/processes.js';
import { oneEngine } from '../../support/soak.js';

describe.each(oneEngine('openbao'))('a snapshot in escrow whose shares are with people, %s', (engine) => {
  let people: readonly Person[];
  let binary: string;
  let lab: Lab;
  let holders: Holders;
  let escrow: string;

  const main = (name: string, seal = 'Seal.transit()') => stackFor(name, people, binary, seal, engine);
  const inEscrow = async () => {
    const { stdout } = await holders.quorate('snapshot', 'list', lab.environment, '--json');
    return snapshotManifest
      .array()
      .parse(JSON.parse(stdout))
      .filter(({ kind }) => kind === 'escrow');
  };

  beforeAll(async () => {
    ({ people, binary } = await threePeople());
    lab = Lab.create({ label: 'escrow', main });
    holders = new Holders(lab, people);
    await holders.found(binary);
  });
  afterAll(async () => {
    await holders.access.close();
    await lab.remove();
  });

  test('is refused for too few, wrong or repeated shares, and nothing is kept', async () => {
    const [first = '', second = ''] = await holders.shares();
    const given = [
      [[first], 'standard input had 1'],
      [[first, first], 'or was given twice'],
      [['ab'.repeat(33), second], 'at least one share is wrong'],
    ] as const;
    for (const [shares, why] of given) {
      const input = `${shares.join('\n')}\n`;
      const { exitCode, text } = await lab.quorate(['snapshot', 'escrow', lab.environment], { input });
      expect({ exitCode, text }).toEqual({ exitCode: 1, text: expect.stringContaining('QRT-WRONG-SHARE') });
      expect(text).toContain(why);
      for (const share of shares) expect(text).not.toContain(share);
    }
    expect(await inEscrow()).toEqual([]);
  });

  test('takes shares one a line, which are in no file, no argument and no environment', async () => {
    const shares = await holders.shares();
    const program = path.join(lab.dir, 'bin/quorate.mjs');
    const args = [program, 'snapshot', 'escrow', lab.environment, '--json'];
    const running = lab.start(process.execPath, args, { input: `${shares.join('\n')}\n` });
    let hasEnded = false;
    void running.ended.then(() => {
      hasEnded = true;
    });
    const seen = new Set<string>();
    const planted = path.join(lab.home, 'planted');
    writeFileSync(planted, shares.join('\n'));
    while (!hasEnded) {
      for (const { commandLine, environment } of processesBelow(lab.dir)) seen.add(`${commandLine} ${environment}`);
      for (const share of shares) {
        const found = await lab.run('grep', ['-rlF', '-f', '-', lab.store, planted], { input: `${share}\n` });
        expect(found.stdout).toBe(planted);
      }
    }
    const { exitCode, stdout, text } = await running.ended;
    expect(exitCode, text).toBe(0);
    escrow = snapshotManifest.parse(JSON.parse(stdout)).id;
    expect((await inEscrow()).map(({ id }) => id)).toEqual([escrow]);
    const all = [text, ...seen].join('\n');
    expect(all).toContain(`snapshot escrow ${lab.environment}`);
    for (const share of shares) expect(all).not.toContain(share);
  });

  test('is opened by the same people when everything else is gone', async () => {
    const { driver } = holders.access.environment;
    for (const { id } of await driver.list(lab.environment)) await driver.destroy(id);
    writeFileSync(path.join(lab.dir, 'stacks', 'main.ts'), main(lab.environment, 'Seal.shamir()'));
    expect((await holders.deploy()).text).toContain('QRT-KEYS-WITHOUT-CLUSTER');
    holders.access.cluster.logins.forget();
    const began = performance.now();
    const came = await holders.untilOpen(() => holders.quorate('restore', lab.environment, '--snapshot', escrow));
    console.info(`${engine}: people came ${came} times, ${Math.round((performance.now() - began) / 1000)} s`);
    await holders.proven('after the seal was lost');
    expect(await holders.entry()).toMatchObject({ seal: 'shamir', kind: 'unseal' });
    expect(await holders.oneByOne(['keys', 'verify'])).toMatchObject({ of: 'shares in force', proven: true });
  });
});
