import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { allowlistRisk, readInventory, savedTableRisks } from '../../../../src/drivers/index.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

/** A server with these files, on which fapolicyd is active or not. */
async function serverWith(files: Readonly<Record<string, string>>, isActive = true) {
  const cwd = await temporaryDir();
  for (const [path, content] of Object.entries({ 'proc/meminfo': '', ...files })) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), content);
  }
  const run = async (_: string, script: string) => {
    const belowRoot = `systemctl() { ${isActive}; }; ip() { :; }\n${script.replaceAll(/ \/(etc|var\/lib|proc\/(?:pressure|meminfo))/g, ' $1')}`;
    return (await execa('sh', ['-euc', belowRoot], { cwd })).stdout;
  };
  return { cwd, run, inventory: () => readInventory({ run }, 'unit-test') };
}

test.each([[[]], [['a-00000001']], [['a-00000001', 'a-00000002']]])(
  'a server with the nodes %j lists the users and the data of each, and of no other',
  async (ids) => {
    const files = ids.flatMap((id, index) => [
      [
        `etc/systemd/system/quorate-unit-test-${id}-agent.service`,
        `ExecStart=setpriv --reuid=${61_100 + 2 * index} node`,
      ],
      [`var/lib/quorate-services/unit-test-${id}/home/data/vault.db`, ''],
    ]);
    const { withData, unnamed } = await (await serverWith(Object.fromEntries(files))).inventory();
    expect(withData).toEqual(ids);
    expect(unnamed).toEqual(
      ids.flatMap((id, index) => [0, 1].map((offset) => ({ id, user: `${61_100 + 2 * index + offset}` }))),
    );
  },
);

test.for([
  { stalled: '9.99', availableKib: 20_000, lacksMemory: false },
  { stalled: '10.00', availableKib: 20_000, lacksMemory: true },
  { stalled: '0.00', availableKib: 19_999, lacksMemory: true },
])('a server that stalls for $stalled % with $availableKib KiB left lacks memory: $lacksMemory', async (row) => {
  const server = await serverWith({
    'proc/pressure/memory': `some avg10=${row.stalled} avg60=50.00 avg300=50.00 total=1\n`,
    'proc/meminfo': `MemTotal:  1000000 kB\nMemFree:  1 kB\nMemAvailable:  ${row.availableKib} kB\n`,
  });
  expect(await server.inventory()).toMatchObject({ lacksMemory: row.lacksMemory });
});

const CONFIGURATION = 'etc/fapolicyd/fapolicyd.conf';

test.each([
  [{}, true, false],
  [{ [CONFIGURATION]: 'permissive = 0' }, true, true],
  [{ [CONFIGURATION]: 'permissive = 0' }, false, false],
  [{ [CONFIGURATION]: 'permissive = 1' }, true, false],
  [{ 'etc/fapolicyd/rules.d/35.rules': 'allow perm=any all : dir=/var/lib/quorate-services/' }, true, false],
])('fapolicyd with %j, active: %s, denies nodes: %s', async (files, isActive, denies) => {
  const server = await serverWith(files, isActive);
  expect(allowlistRisk(await server.inventory()) !== null).toBe(denies);
});

test("the fix for a saved ruleset removes a node's table, and no other", async () => {
  const table = (name: string) => `table inet ${name} {\n\tchain input {\n\t}\n}\n`;
  const file = 'etc/nftables/saved.nft';
  const server = await serverWith({ [file]: ['first', 'quorate-prod-a-1', 'last'].map(table).join('') });
  const [risk] = savedTableRisks(await server.inventory());
  await server.run('follow the fix', risk?.fix.split('As root: ')[1] ?? 'false');
  expect(readFileSync(join(server.cwd, file), 'utf8')).toBe(table('first') + table('last'));
  expect(savedTableRisks(await server.inventory())).toEqual([]);
});
