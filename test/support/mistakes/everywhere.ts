import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Outcome } from '../labs/lab.js';
import { MISTAKES } from './sequences.js';
import type { Site } from './site.js';

/** Makes the mistake, and expects that `work` changes no record, no voter and no machine. */
export async function harmless(site: Site, mistake: keyof typeof MISTAKES, work: () => Promise<void>): Promise<void> {
  const [voters, machines] = [await site.serving(), await site.machines()];
  const undo = await MISTAKES[mistake](site);
  try {
    const records = site.records();
    await work();
    // Terraform itself leaves an empty state where there is none.
    const { 'terraform.tfstate': _, 'terraform.tfstate.backup': __, ...store } = site.records();
    expect(records).toMatchObject(store);
    expect(await site.machines()).toEqual(machines);
  } finally {
    await undo();
  }
  expect(await site.serving()).toEqual(voters);
}

export function expectRefused({ exitCode, text }: Outcome, ...said: readonly string[]): void {
  expect(exitCode, text).toBe(1);
  for (const words of said) expect(text).toContain(words);
}

/** The ID of the environment, as its store has it. */
export function identityOf(site: Site): string {
  return JSON.parse(readFileSync(join(site.lab.store, 'identity'), 'utf8')).id;
}

/** The IDs that the objects of Quorate's provider have in Terraform's state. */
export function identitiesInState(site: Site): readonly string[] {
  const { resources }: { resources: { type: string; instances: { private?: string }[] }[] } = JSON.parse(
    readFileSync(join(site.lab.store, 'terraform.tfstate'), 'utf8'),
  );
  const objects = resources.filter(({ type }) => type.startsWith('quorate_')).flatMap(({ instances }) => instances);
  return [...new Set<string>(objects.map((one) => Buffer.from(one.private ?? '', 'base64').toString()))];
}

/** The tests that every platform has. @param all false leaves out those whose code is the same on every platform */
export function mistakesOfEveryPlatform(open: () => Site, all = true): void {
  test('its store and every object in its state have the same identity', () => {
    expect(identitiesInState(open())).toEqual([identityOf(open())]);
  });

  test('a renamed stack, or a second one, with the same state is refused, also by plain Terraform', async () => {
    const site = open();
    await harmless(site, 'stack renamed', async () => {
      const said = ['QRT-FOREIGN-STATE', `quorate rename ${site.name} ${site.name}-new`];
      const deploy = await site.deploy();
      expectRefused(deploy, ...said);
      expect(deploy.text.match(/QRT-FOREIGN-STATE|Refreshing|cdk\.tf\.json/g)).toEqual(['QRT-FOREIGN-STATE']);
      expectRefused(await site.terraform('apply'), ...said);
    });
  });

  if (all)
    test('a copy of its directory under another name cannot be taken down, even by force', async () => {
      const site = open();
      await harmless(site, 'stack of a copy', async () => {
        expectRefused(await site.quorate('down', '--yes', '--force'), 'QRT-FOREIGN-STORE', `environment ${site.name},`);
        expectRefused(await site.quorate('node step-down'), 'QRT-FOREIGN-STORE');
      });
    });

  test('another platform is refused, and changing the stack back leaves nothing to do', async () => {
    const site = open();
    await harmless(site, 'stack moved to another platform', async () => {
      expectRefused(await site.terraform('apply'), 'QRT-SITE-CHANGED');
    });
    expect(await site.deployed()).toContain('nothing to do');
  });

  test('a state without its store destroys nothing, even without a refresh', async () => {
    const site = open();
    await harmless(site, 'store lost', async () => {
      expectRefused(await site.terraform('destroy', '-refresh=false'), 'QRT-STORE-MISSING');
    });
  });

  if (all)
    test('it can be renamed and renamed back, and keeps its machines', async () => {
      const site = open();
      const [voters, name] = [await site.serving(), `${site.name}-eu`];
      expect((await site.quorate('rename', name)).exitCode).toBe(0);
      const back = site.edit({ id: name });
      try {
        expect(await site.deployed()).toContain('nothing to do');
        expect((await site.terraform('apply')).text).toContain('No changes.');
        expect((await site.quorate('node peers')).text).toContain(voters[0]);
        // Advice quotes the name that it was created with.
        expect((await site.lab.quorate(['diff', site.name])).exitCode).toBe(0);
      } finally {
        expect((await site.quorate('rename', site.name)).exitCode).toBe(0);
        back();
        rmSync(`${site.lab.store}-eu`, { recursive: true, force: true });
      }
      expect(readFileSync(join(site.lab.dir, 'cdktf.json'), 'utf8')).not.toContain('renamed');
    });
}
