import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { signal } from '../support/crash/process-tree.js';
import { EVERYTHING } from '../support/everything.js';
import { processesBelow } from '../support/labs/processes.js';
import { expectRefused, harmless, identityOf, mistakesOfEveryPlatform } from '../support/mistakes/everywhere.js';
import { HARMFUL, MISTAKES, OLD, playSequence, seeds } from '../support/mistakes/sequences.js';
import { Site } from '../support/mistakes/site.js';

describe('ordinary mistakes with a cluster on the local host', () => {
  let site: Site;
  beforeAll(async () => {
    site = await Site.prepare('local');
    await site.bootstrap();
    for (const part of ['store', 'state'] as const) await site.backUp(part, OLD);
  });
  afterAll(() => site.end());

  test('a plan writes nothing, not even that the machines are in its state', async () => {
    const { driver } = site.access.environment;
    for (const id of await site.machines()) await driver.disown(id);
    const before = site.records();
    const back = site.edit({ generation: 1 });
    expect((await site.quorate('diff')).exitCode).toBe(2);
    back();
    expect(site.records()).toEqual(before);
  });

  test('a machine that an earlier release left unclaimed is not its own replacement', async () => {
    const [a, ...others] = await site.machines();
    const { exitCode, text } = await site.terraform('apply', '-replace=quorate_machine.machines["a"]');
    expect(exitCode, text).toBe(0);
    const after = await site.healthy();
    expect(after).toEqual(expect.arrayContaining(others));
    expect(after).not.toContain(a);
  });

  test('its machines have its identity', async () => {
    const records = (await site.machines()).map((id) => join(site.access.machine(id), 'machine.json'));
    expect(records.map((file) => JSON.parse(readFileSync(file, 'utf8')).identity)).toEqual(
      Array(3).fill(identityOf(site)),
    );
  });

  mistakesOfEveryPlatform(() => site);

  test('reverting a deploy whose end Terraform never saved brings the protection back', async () => {
    await site.backUp('state', 'protected');
    const back = site.edit({ deletionProtection: false });
    await site.deployed();
    await site.backUp('state', 'unprotected');
    await site.putBack('state', 'protected');
    back();
    expect(await site.deployed()).toContain('a deploy that did not finish');
    expectRefused(await site.quorate('down', '--yes'), 'QRT-PROTECTED');
  });

  test('a state from before the protection does not get around it', async () => {
    await site.backUp('state', 'protected');
    await site.putBack('state', 'unprotected');
    expectRefused(await site.terraform('destroy'), 'QRT-PROTECTED');
    await site.putBack('state', 'protected');
    await site.serving();
  });

  test('`down` of a second stack keeps the state that it shares with the first', async () => {
    await harmless(site, 'stack renamed', async () => {
      expect((await site.quorate('diff')).text).toContain('QRT-FOREIGN-STATE');
      expect((await site.quorate('down', '--yes')).text).toContain(`is the state of ${site.name}, and is kept`);
      expect(existsSync(join(site.lab.store, 'terraform.tfstate'))).toBe(true);
    });
  });

  test.each(seeds())('the random mistakes of seed %d cost nothing', async (seed) => {
    await playSequence(site, seed);
  });

  test.runIf(EVERYTHING)('a store and a state from before all of its machines lead to no restore', async () => {
    for (const part of ['store', 'state'] as const) await site.backUp(part, OLD);
    site.edit({ generation: 1 });
    await site.deployed();
    const undo = await MISTAKES['state aged'](site);
    await harmless(site, 'store aged', async () => {
      const { text } = await site.quorate('diff');
      expect(text).toContain('QRT-STORE-OUTDATED');
      expect(text).not.toMatch(HARMFUL);
    }).finally(undo);
  });

  test('a state that has only its load balancer does not stop it', async () => {
    await harmless(site, 'state lost', async () => {
      expect((await site.terraform('apply', '-target=quorate_load_balancer.balancer')).exitCode).toBe(0);
      expectRefused(await site.terraform('destroy'), 'QRT-PROTECTED');
    });
  });

  test('when its directory is deleted, no second cluster is started beside it, and `down` ends it', async () => {
    const voters = await site.serving();
    // A running engine may add a file between the listing of its directory and the removal.
    const running = processesBelow(site.lab.dir);
    for (const { pid } of running) signal(pid, 'SIGSTOP');
    try {
      rmSync(site.lab.store, { recursive: true });
    } finally {
      for (const { pid } of running) signal(pid, 'SIGCONT');
    }
    expectRefused(await site.deploy(), 'QRT-STORE-MISSING', voters.join(', '), `quorate down ${site.name}`);
    expect((await site.quorate('down', '--yes')).exitCode).toBe(0);
    expect(processesBelow(site.lab.dir)).toEqual([]);
  });
});
