import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { offerVaultProvider } from '../../support/configuration/provider.js';
import { CHECKOUT } from '../../support/package/project.js';
import { Newcomer, twoCommands } from '../../support/platforms/hosts/newcomer.js';
import { makeServers, type Server } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG, type Rig, startRig } from '../../support/stock/rig.js';

const timeout = 900_000;

describe.runIf(HAS_RIG)('three addresses, an empty directory and the package', { timeout }, () => {
  let rig: Rig;
  let newcomer: Newcomer;
  let servers: Server[];

  beforeAll(async () => {
    rig = await startRig({ kind: 'nspawn' });
    [servers, newcomer] = await Promise.all([makeServers(rig, ['one', 'two', 'three']), Newcomer.arrive()]);
  }, timeout);
  afterAll(async () => {
    await rig?.stop();
    newcomer?.leave();
  });

  test("the README's two commands give a healthy cluster, and the deploy's last lines an administrator", async () => {
    const readme = readFileSync(join(CHECKOUT, 'README.md'), 'utf8').split('\n').slice(0, 30).join('\n');
    expect(readme).toMatch(/^npx quorate init --hosts \S+.*\nnpx quorate deploy prod/m);
    const type = newcomer.workstation('first', servers[0] as Server);
    const [init, deploy] = twoCommands(servers);
    await type(init);
    const deployed = await type(deploy);
    expect(await type('npx quorate status prod')).toMatch(/^prod: healthy, openbao .*, seal peers.*\n.*3 voters/);

    const login = /npx quorate login prod --bootstrap/.exec(deployed)?.[0];
    expect(login, deployed).toBeDefined();
    offerVaultProvider(await type('echo ~/.local/share'));
    await type(`echo 'a long password' | ${login} alice password=-`);
    const used = await type('npx quorate exec prod -- bao token lookup -format=json');
    expect(JSON.parse(used.slice(used.indexOf('{'))).data.display_name).toBe('userpass-alice');
  });
});
